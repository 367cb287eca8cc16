# Prints one line for each interface in its arguments: the name, its folders in sysfs, and its files as NAME=VALUE.
# A file that cannot be read is left out.
for device; do
  cd "/sys/class/net/$device" || exit
  line=$device
  for file in device bridge bonding lower_* flags type ifindex iflink mtu carrier carrier_changes speed \
    statistics/{rx,tx,rx_crc}_errors bonding/{mode,ad_aggregator,ad_partner_mac} \
    bonding_slave/{mii_status,ad_aggregator_id,ad_actor_oper_port_state}; do
    if [ -d "$file" ]; then
      line+=$'\t'$file
    elif read -r value 2>/dev/null <"$file"; then
      line+=$'\t'$file=$value
    fi
  done
  echo "$line"
done
