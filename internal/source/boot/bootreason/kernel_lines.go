package bootreason

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// The patterns list the lines that show a fault, because the harmless lines with similar words have no end.
var (
	// A corrected error has many lines with "[Hardware Error]" too.
	uncorrectedError = anyOf(
		`\[Hardware Error\]: +(event severity: (fatal|recoverable)|[Uu]ncorrected|System Fatal)`,
		`Machine Check Exception`,
		`Machine Check: \w+ Bank \d+: [abef][0-9a-f]{15}`, // bit 61 of the status means uncorrected
		`Uncorrected hardware memory error`,
		`^EDAC \w+: \d+ UE `,
		`PCIe Bus Error: severity=Uncorrect\w+ \(Fatal\)`,
	)

	driverHang = anyOf(`Detected (Hardware|Tx) Unit Hang`, `NETDEV WATCHDOG`, `PCIe link lost`, `: tx_timeout: VSI`, portName+`: (?i:tx|transmit)[ _]timeout`)

	// CD drives and the volumes of guests have I/O errors without a bad disk. Below a volume, a bad disk has its own line.
	diskError = anyOf(
		`(I/O|critical \w+|timeout|device offline) error(, dev| on dev(ice)?) (sd[a-z]|x?vd[a-z]|nvme\d|mmcblk\d+(p|\b))`,
		`^nvme nvme\d+: (controller is down|Device not ready|Disabling device after|.*timeout, reset controller)`,
		`^sd \S+ (rejecting I/O to offline device|Device offlined)`,
		`^ata[\d.]+: failed command: ((READ|WRITE) (FP)?DMA|FLUSH CACHE)`,
		`^zio pool=.* error=5 type=[12] `,              // a read or write of ZFS
		`has encountered an uncorrectable I/O failure`, // ZFS
	)
	// Many good disks reject these commands.
	optionalCommand = anyOf(`:\((DISCARD|WRITE_ZEROES|WRITE_SAME)\)`)

	// "USB disconnect" alone can be a keyboard.
	linkLoss = anyOf(
		`NIC (\w+ )?Link is Down`,
		`(^| )[a-z][\w.-]*: (?i:link (is )?down|carrier off)`,
		`link status definitely down`,
		`^thunderbolt \S+ host disconnected`,
		portName+`: .*(Link status is: 0|link change old \d+ new 0|Stop submitting intr)`,
		`^r8152\S* \S+ USB disconnect`,
		`: unregister '\w+' usb-`,
		`\(`+portName+`\) `+portDisabled, // a bridge logs this for each driver
	)
	// The cluster does not use the links to disks, to guests or to the BMC, or Wi-Fi.
	otherLink = anyOf(`^ata\d`, `^(scsi )?host\d`, `pcie`, `\b(tap|veth|fwpr|fwln)\d`, `\bidrac\b`, `\bwl(an|[opsx])\w+`)

	portAdded = anyOf(`\(` + portName + `\) ` + portBlocking)
)

const (
	portName     = `\b(en|eth|nic|bond)\w+`
	portBlocking = "entered blocking state"
	portDisabled = "entered disabled state"
)

func anyOf(patterns ...string) *lazyregexp.Regexp { return lazyregexp.New(strings.Join(patterns, "|")) }
