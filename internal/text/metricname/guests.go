package metricname

// What happens inside of VMs, by the label id.
const (
	GuestFileSystemUsedBytes = "quorate_guest_filesystem_used_bytes"
	GuestFileSystemSizeBytes = "quorate_guest_filesystem_size_bytes"
	GuestPressureRatio       = "quorate_guest_pressure_ratio"
)

// Why a node is slow, by the label node.
const (
	NodeIOWaitRatio                   = "quorate_node_io_wait_ratio"
	NodeLoad1                         = "quorate_node_load1"
	NodePressureRatio                 = "quorate_node_pressure_ratio"
	NodeSwapUsedBytes                 = "quorate_node_swap_used_bytes"
	NodeSwapSizeBytes                 = "quorate_node_swap_size_bytes"
	NodeNetworkReceiveBytesPerSecond  = "quorate_node_network_receive_bytes_per_second"
	NodeNetworkTransmitBytesPerSecond = "quorate_node_network_transmit_bytes_per_second"
)
