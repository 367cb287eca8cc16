package bootreason

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// These patterns list the kernel lines that show a fault. Matching keywords and excluding the harmless lines would not work, because too
// many harmless lines have similar words.
var (
	// The prefix "[Hardware Error]" alone is not enough to match, because the kernel also uses it for corrected errors.
	uncorrectedError = anyOf(
		`\[Hardware Error\]: +(event severity: (fatal|recoverable)|[Uu]ncorrected|System Fatal)`,
		`Machine Check Exception`,
		`Machine Check: \w+ Bank \d+: [abef][0-9a-f]{15}`, // bit 61 of the bank's status is set: the error is uncorrected
		`Uncorrected hardware memory error`,
		`^EDAC \w+: \d+ UE `,
		`PCIe Bus Error: severity=Uncorrect\w+ \(Fatal\)`,
	)

	driverHang = anyOf(`Detected (Hardware|Tx) Unit Hang`, `NETDEV WATCHDOG`, `PCIe link lost`, `: tx_timeout: VSI`, portName+`: (?i:tx|transmit)[ _]timeout`)

	// diskError matches only the device names of physical and virtual disks. CD drives and the volumes of guests can have I/O errors
	// although no disk is bad. If the disk below a volume is bad, the kernel logs a separate line for that disk.
	diskError = anyOf(
		`(I/O|critical \w+|timeout|device offline) error(, dev| on dev(ice)?) (sd[a-z]|x?vd[a-z]|nvme\d|mmcblk\d+(p|\b))`,
		`^nvme nvme\d+: (controller is down|Device not ready|Disabling device after|.*timeout, reset controller)`,
		`^sd \S+ (rejecting I/O to offline device|Device offlined)`,
		`^ata[\d.]+: failed command: ((READ|WRITE) (FP)?DMA|FLUSH CACHE)`,
		`^zio pool=.* error=5 type=[12] `,              // a failed read or write of ZFS
		`has encountered an uncorrectable I/O failure`, // ZFS has suspended a pool
	)
	// optionalCommand matches the I/O errors of commands that a disk need not support. They are no fault, because many good disks reject
	// these commands.
	optionalCommand = anyOf(`:\((DISCARD|WRITE_ZEROES|WRITE_SAME)\)`)

	// linkLoss matches the lines that say that a network port has lost its link. "USB disconnect" counts only with the name of a network
	// driver, because the device could otherwise be a keyboard.
	linkLoss = anyOf(
		`NIC (\w+ )?Link is Down`,
		`(^| )[a-z][\w.-]*: (?i:link (is )?down|carrier off)`,
		`link status definitely down`,
		`^thunderbolt \S+ host disconnected`,
		portName+`: .*(Link status is: 0|link change old \d+ new 0|Stop submitting intr)`,
		`^r8152\S* \S+ USB disconnect`,
		`: unregister '\w+' usb-`,
		`\(`+portName+`\) `+portDisabled, // the message of a bridge about its port, whatever the port's driver
	)
	// otherLink matches the links that the cluster network does not use: those to disks, PCIe devices, guests and the BMC, and Wi-Fi.
	otherLink = anyOf(`^ata\d`, `^(scsi )?host\d`, `pcie`, `\b(tap|veth|fwpr|fwln)\d`, `\bidrac\b`, `\bwl(an|[opsx])\w+`)

	portAdded = anyOf(`\(` + portName + `\) ` + portBlocking)
)

const (
	portName     = `\b(en|eth|nic|bond)\w+`
	portBlocking = "entered blocking state"
	portDisabled = "entered disabled state"
)

func anyOf(patterns ...string) *lazyregexp.Regexp { return lazyregexp.New(strings.Join(patterns, "|")) }
