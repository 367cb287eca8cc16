# Uses Ceph like a node of Proxmox VE with a few quiet guests: CONF NODE.
import random, sys, time
import rados

node = int(sys.argv[2])
cluster = rados.Rados(conffile=sys.argv[1], name="client.admin")
cluster.connect(timeout=30)
pool = cluster.open_ioctx("rbd")

while True:
    second = int(time.time()) + 1
    time.sleep(max(0, second + node / 4 - time.time()))
    pool.aio_write_full(f"guest-{node}-{second % 16}", bytes(4096 * random.randint(1, 16)))
    if second % 10 == 3 * node:  # pvestatd asks for the usage of each RBD storage every 10 s
        cluster.mon_command('{"prefix":"df","format":"json"}', b"")
