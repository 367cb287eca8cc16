# Builds the networks of the machine on four cables. Port nicN leads to port swN of a switch, which is a namespace.
#
#   corosync1: bond0 (active-backup: nic1, nic2)
#   migration: vmbr1.50 on the VLAN-aware bridge vmbr1 on bond1 (LACP: nic3, nic4), with MTU 9000
udevadm settle # the driver needs a second for each port
modprobe bonding max_bonds=0
ip netns add switch
for port in /sys/class/net/*/; do
  read -r mac <"$port/address"
  port=${port%/}
  case $mac in
    52:54:00:00:00:0[1-4]) echo "link set ${port##*/} name nic${mac: -1}" ;;
    52:54:00:00:01:0[1-4]) echo "link set ${port##*/} netns switch name sw${mac: -1}" ;;
  esac
done | ip -batch -

ip -n switch -batch - <<END
link add br0 up type bridge
link set sw1 master br0 up
link set sw2 master br0 up
address add 198.51.100.12/24 dev br0
link add lag mtu 9000 up type bond mode 802.3ad miimon 100 lacp_rate fast
link set sw3 master lag
link set sw4 master lag
link add link lag name lag.50 up type vlan id 50
address add 203.0.113.12/24 dev lag.50
END

# A bridge follows the MTU of its ports, unless its own MTU was changed after its creation.
ip -batch - <<END
link add bond0 up type bond mode active-backup miimon 100
link set nic1 master bond0
link set nic2 master bond0
address add 198.51.100.11/24 dev bond0
link add bond1 mtu 9000 up type bond mode 802.3ad miimon 100 lacp_rate fast
link set nic3 master bond1
link set nic4 master bond1
link add vmbr1 up type bridge vlan_filtering 1
link set vmbr1 mtu 9000
link set bond1 master vmbr1
link add link vmbr1 name vmbr1.50 up type vlan id 50
address add 203.0.113.11/24 dev vmbr1.50
END
bridge vlan add dev bond1 vid 50
bridge vlan add dev vmbr1 vid 50 self

sed -i '/ring0_addr/a\    ring1_addr: 198.51.100.11' /etc/corosync/corosync.conf
pvesh set /cluster/options --migration type=secure,network=203.0.113.0/24
