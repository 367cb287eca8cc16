"""Writes to a test image as a guest does, measures each write, and reads it back. The Go package describes the protocol.

It needs only python3-rados and python3-rbd, which ceph-common depends on.
"""
import contextlib
import fcntl
import hashlib
import json
import math
import os
import queue
import re
import shutil
import signal
import sys
import time

STATE_ROOT = "/run/quorate-drill"
NAMESPACE = "quorate-drill"  # of RBD. Proxmox VE does not list its images, so not even a half-removed one disturbs it.
OWN_IMAGE = re.compile(r"quorate-drill-[0-9a-f]{16}(-load)?")

BLOCK = 4096
OBJECT_ORDER = 16  # objects of 64 KiB, so that a small image reaches many placement groups
BLOCKS_PER_OBJECT = (1 << OBJECT_ORDER) // BLOCK
MAX_WAITING = 2048  # requests without an answer
CHECK_DEPTH = 32  # reads at the same time at the end

LOAD_BLOCK = 256 << 10
LOAD_ORDER = 20
LOAD_DEPTH = 16
ROOM_FACTOR = 4  # a pool needs so many times the size of the images as free space

STEP_LIMIT = 600  # seconds for preparing, and for removing. Calls of librbd have no time limit.

now = time.monotonic


class Unavailable(Exception):
    """Nothing can be measured on this node."""


class Ended(Exception):
    """The measurement ends without a result."""


def write_file(path, text):
    temporary = "%s.%d" % (path, os.getpid())
    with open(temporary, "w") as f:
        f.write(text)
    os.replace(temporary, path)


def summary(latencies, stall):
    """The percentiles are nearest ranks. A stall of this program counts as a pause, because it can hide one."""
    if not latencies:
        return None
    latencies = sorted(latencies)

    def percentile(share):
        return latencies[math.ceil(share * len(latencies)) - 1]

    return {"count": len(latencies), "median": percentile(0.5), "p99": percentile(0.99), "longest": max(latencies[-1], stall)}


class Ceph:
    """A connection as client.admin, and the images that it has created."""

    def __init__(self):
        import rados
        import rbd

        self.rbd = rbd
        conffile = "/etc/pve/ceph.conf"
        if "CEPH_CONF" in os.environ or not os.path.exists(conffile):
            conffile = ""  # Ceph's own search
        self.cluster = rados.Rados(conffile=conffile, conf={
            "client_mount_timeout": "20",
            "rados_mon_op_timeout": "20",
            "rados_osd_op_timeout": "0",  # a guest waits forever too
            "objecter_inflight_ops": str(2 * MAX_WAITING),
            "admin_socket": "",
            "log_file": "",
        })
        self.cluster.connect()
        self.created = []  # pool and name
        self.opened = []

    def ask(self, prefix, **arguments):
        code, out, text = self.cluster.mon_command(json.dumps(dict(arguments, prefix=prefix, format="json")), b"")
        if code != 0:
            raise Unavailable("ceph %s: %s" % (prefix, text or os.strerror(-code)))
        return json.loads(out)

    def namespace(self, pool):
        ioctx = self.cluster.open_ioctx(pool)
        ioctx.set_namespace(NAMESPACE)
        return ioctx

    def need_room(self, pool, size, objects):
        """A pool that reaches its quota blocks the writes of all guests."""
        for entry in self.ask("df", detail="detail")["pools"]:
            if entry["name"] != pool:
                continue
            stats = entry["stats"]
            free = stats["max_avail"]
            if stats["quota_bytes"]:
                free = min(free, stats["quota_bytes"] - stats["stored"])
            too_many = stats["quota_objects"] and stats["quota_objects"] - stats["objects"] < ROOM_FACTOR * objects
            if free < ROOM_FACTOR * size or too_many:
                raise Unavailable("pool %s is too full or too close to its quota for %d MiB of test data" % (pool, size >> 20))
            return
        raise Unavailable("Ceph has no pool %s" % pool)

    def create(self, pool, name, size, order):
        """Returns a new image, opened without a cache."""
        rbd = self.rbd
        with contextlib.suppress(rbd.ImageExists):
            rbd.RBD().namespace_create(self.cluster.open_ioctx(pool["name"]), NAMESPACE)
        ioctx = self.namespace(pool["name"])
        self.created.append((pool["name"], name))
        rbd.RBD().create(ioctx, name, size, order=order, old_format=False, features=rbd.RBD_FEATURE_LAYERING,
                         data_pool=pool.get("dataPool"))
        with rbd.Image(ioctx, name) as image:  # the settings of an image override those of the pool and the client
            image.metadata_set("conf_rbd_cache", "false")
            image.metadata_set("conf_rbd_io_scheduler", "none")
        self.opened.append(rbd.Image(ioctx, name))
        return self.opened[-1]

    def placement(self, image, objects):
        """Returns the OSDs of each placement group that has an object of the image."""
        pool = self.cluster.pool_reverse_lookup(image.data_pool_id())
        groups = {}
        for i in range(objects):
            where = self.ask("osd map", pool=pool, object="%s.%016x" % (image.block_name_prefix(), i), nspace=NAMESPACE)
            groups[where["pgid"]] = set(where["acting"])
        return groups

    def remove_created(self):
        while self.opened:
            self.opened.pop().close()
        while self.created:
            pool, name = self.created[-1]
            with contextlib.suppress(self.rbd.ImageNotFound):
                self.rbd.RBD().remove(self.namespace(pool), name)
            self.created.pop()
            self.remove_namespace(pool)

    def remove_old(self, pool):
        """Removes the images of writers that were killed. Ceph refuses that for an image that a writer has open."""
        rbd = self.rbd
        if not rbd.RBD().namespace_exists(self.cluster.open_ioctx(pool), NAMESPACE):
            return
        ioctx = self.namespace(pool)
        for name in rbd.RBD().list(ioctx):
            if OWN_IMAGE.fullmatch(name):
                with contextlib.suppress(rbd.ImageBusy, rbd.ImageNotFound):
                    rbd.RBD().remove(ioctx, name)
        self.remove_namespace(pool)

    def remove_namespace(self, pool):
        with contextlib.suppress(self.rbd.Error):  # it stays while it has an image
            self.rbd.RBD().namespace_remove(self.cluster.open_ioctx(pool), NAMESPACE)


class Probe:
    """Writes blocks at a fixed rate, each to the next object. It does not wait for answers, so a placement group that hangs
    does not hide the others. No block is written again before it was read back."""

    def __init__(self, image, objects, rate, answers):
        self.image = image
        self.objects = objects
        self.blocks = objects * BLOCKS_PER_OBJECT
        self.interval = 1 / rate
        self.answers = answers
        self.secret = os.urandom(16)
        self.due = now()
        self.turn = 0
        self.writing = {}  # by block: start and series
        self.reading = set()
        self.content = {}  # by block: the turn of its last acknowledged write
        self.unread = set()  # blocks whose last acknowledged write was not read back yet
        self.lost = set()  # turns
        self.acknowledged = 0
        self.errors = 0
        self.latencies: dict[str, list[float]] = {"warm-up": [], "rest": [], "load": []}
        self.stall = dict.fromkeys(self.latencies, 0.0)

    def data(self, turn):
        return hashlib.shake_128(self.secret + b"%d" % turn).digest(BLOCK)

    def offset(self, block):
        return ((block % self.objects) << OBJECT_ORDER) + block // self.objects * BLOCK

    def is_free(self, block):
        return block not in self.writing and block not in self.reading

    def step(self, series):
        late = now() - self.due
        if late < 0:
            return
        if late > 10 * self.interval:  # no burst to catch up
            self.stall[series] = max(self.stall[series], late)
            self.due = now()
        self.due += self.interval
        turn = self.turn
        self.turn += 1
        if len(self.writing) + len(self.reading) >= MAX_WAITING:
            return
        block = turn % self.blocks
        if self.is_free(block) and block not in self.unread:
            self.write(block, turn, series)
        ahead = (block + self.blocks // 4) % self.blocks
        if self.is_free(ahead) and ahead in self.unread:
            self.read(ahead)

    def write(self, block, turn, series):
        def answered(completion):  # in a thread of librbd
            self.answers.put((self.written, block, turn, completion.get_return_value(), now()))

        data = self.data(turn)
        self.writing[block] = (now(), series)
        self.image.aio_write(data, self.offset(block), answered)

    def written(self, block, turn, code, at):
        began, series = self.writing.pop(block)
        self.latencies[series].append(at - began)
        if code < 0:
            self.errors += 1
            self.content.pop(block, None)
            return
        self.acknowledged += 1
        self.content[block] = turn
        self.unread.add(block)

    def read(self, block):
        def answered(completion, data):
            self.answers.put((self.compare, block, completion.get_return_value(), data))

        self.reading.add(block)
        self.image.aio_read(self.offset(block), BLOCK, answered)

    def compare(self, block, code, data):
        self.reading.remove(block)
        if code < 0:
            self.errors += 1
            return
        self.unread.discard(block)
        if data != self.data(self.content[block]):
            self.lost.add(self.content[block])

    def result(self):
        latencies = {series: list(values) for series, values in self.latencies.items()}
        for began, series in self.writing.values():
            latencies[series].append(now() - began)
        return {
            "rest": summary(latencies["rest"], self.stall["rest"]),
            "load": summary(latencies["load"], self.stall["load"]),
            "acknowledged": self.acknowledged,
            "hanging": len(self.writing),
            "errors": self.errors,
            "lost": len(self.lost),
            "unread": len(self.unread),
        }


class Load:
    """Overwrites a second image again and again, at a limited rate and for a limited time."""

    def __init__(self, image, plan, answers):
        self.image = image
        self.plan = plan
        self.answers = answers
        self.data = [os.urandom(LOAD_BLOCK) for _ in range(7)]  # BlueStore cannot compress it
        self.stage = "waiting"
        self.began = self.ended = 0.0
        self.due = math.inf
        self.turn = self.waiting = self.bytes = self.errors = 0

    def step(self, wanted):
        if self.stage == "waiting" and wanted:
            self.stage = "running"
            self.began = self.due = now()
        if self.stage != "running":
            return
        self.ended = now()
        if self.ended - self.began >= self.plan["seconds"]:
            self.stage = "done"
        elif not wanted or self.errors:
            self.stage = "stopped"
        elif self.next() <= now():
            self.write()

    def next(self):
        return self.due if self.stage == "running" and self.waiting < LOAD_DEPTH else math.inf

    def write(self):
        def answered(completion):
            self.answers.put((self.written, completion.get_return_value()))

        self.due = max(self.due, now() - 0.05) + LOAD_BLOCK / self.plan["bytesPerSecond"]  # catches up at most 50 ms
        objects = self.plan["size"] >> LOAD_ORDER
        offset = ((self.turn % objects) << LOAD_ORDER) + self.turn // objects * LOAD_BLOCK % (1 << LOAD_ORDER)
        self.turn += 1
        self.waiting += 1
        self.image.aio_write(self.data[self.turn % len(self.data)], offset, answered)

    def written(self, code):
        self.waiting -= 1
        if code < 0:
            self.errors += 1
        elif self.stage == "running":
            self.bytes += LOAD_BLOCK

    def state(self):
        return {"stage": self.stage, "bytes": self.bytes, "seconds": self.ended - self.began, "errors": self.errors, "waiting": self.waiting}


class Writer:
    """The process that stays on the node."""

    def __init__(self, directory, name, plan):
        self.directory = directory
        self.name = name
        self.plan = plan
        self.state = {"stage": "starting"}
        # A SimpleQueue of Python 3.11 can wait forever if its timeout ends early in the wait.
        self.answers: queue.Queue[tuple] = queue.Queue()
        self.connections = []
        self.probe = self.load = None
        self.order = "write"
        self.order_text = None
        self.ordered = now()
        self.terminated = False

    def publish(self, **changes):
        self.state.update(changes)
        if self.load:
            self.state["load"] = self.load.state()
        write_file(self.directory + "/state", json.dumps(self.state))

    def run(self):
        signal.signal(signal.SIGTERM, lambda *_: setattr(self, "terminated", True))
        try:
            signal.alarm(STEP_LIMIT)  # the kernel ends the process, whatever it waits for
            try:
                self.prepare()
            except Exception as e:
                raise Unavailable(str(e) or repr(e)) from e
            signal.alarm(math.ceil(self.plan["lifetime"]) + STEP_LIMIT)
            self.measure()
            self.check()
            self.state["result"] = self.probe.result()
        except Unavailable as e:
            self.state["unavailable"] = str(e)
        except Exception as e:
            self.state["error"] = str(e) or repr(e)
        signal.alarm(STEP_LIMIT)
        with contextlib.suppress(OSError):  # also with a full /run, the images are removed
            self.publish(stage="removing")
        for ceph in reversed(self.connections):
            ceph.remove_created()
        self.publish(stage="done")

    def connect(self):
        self.connections.append(Ceph())
        return self.connections[-1]

    def prepare(self):
        ceph = self.connect()
        plan = self.plan
        for pool in plan["pools"]:
            with contextlib.suppress(Exception):  # a broken storage must not prevent the use of another one
                ceph.remove_old(pool["name"])
        reasons = []
        for pool in plan["pools"]:
            try:
                return self.prepare_pool(ceph, pool)
            except Exception as e:
                reasons.append("storage %s: %s" % (pool["storage"], e))
                ceph.remove_created()
        raise Unavailable("; ".join(reasons))

    def prepare_pool(self, ceph, pool):
        objects, load = self.plan["objects"], self.plan.get("load")
        size = objects << OBJECT_ORDER
        load_size = load["size"] if load else 0
        ceph.need_room(pool.get("dataPool") or pool["name"], size + load_size, objects + (load_size >> LOAD_ORDER))
        image = ceph.create(pool, self.name, size, OBJECT_ORDER)
        groups = ceph.placement(image, objects)
        failing = set(self.plan.get("osds") or [])
        affected = sum(1 for osds in groups.values() if osds & failing)
        if failing and not affected:
            raise Unavailable("its pool does not use " + ", ".join("osd.%d" % i for i in sorted(failing)))
        if load:  # with a connection of its own, as another guest has
            self.load = Load(self.connect().create(pool, self.name + "-load", load_size, LOAD_ORDER), load, self.answers)
        self.probe = Probe(image, objects, self.plan["rate"], self.answers)
        self.publish(storage=pool["storage"], image="/".join((pool["name"], NAMESPACE, self.name)), pgs=len(groups), affectedPGs=affected)

    def read_order(self):
        with open(self.directory + "/order") as f:
            text = f.read()
        if text != self.order_text:
            self.order_text = text
            self.order = text.split()[0]
            self.ordered = now()
        if self.order == "abort" or self.terminated:
            raise Ended("the writer was stopped")
        if now() - self.ordered > self.plan["lease"]:
            raise Ended("the writer has ended, because it got no order for %g s" % self.plan["lease"])

    def take_answer(self, until):
        """Handles one answer of Ceph, or waits until a time. Returns whether there was one."""
        try:
            handle, *arguments = self.answers.get(timeout=max(0, until - now()))
        except queue.Empty:
            return False
        handle(*arguments)
        return True

    def measure(self):
        probe, load = self.probe, self.load
        end = now() + self.plan["lifetime"]
        series = "warm-up"  # the first write to each object opens connections, and creates the object
        report = 0.0
        while self.order != "finish":
            if now() >= report:
                report = now() + 0.25
                self.read_order()
                if now() > end:
                    raise Ended("the writer has reached its time limit of %g s" % self.plan["lifetime"])
                if series == "warm-up" and probe.errors:
                    raise Ended("Ceph refuses writes to the test image")
                if series == "warm-up" and probe.acknowledged >= probe.objects:
                    series = "rest"
                self.publish(stage="starting" if series == "warm-up" else "writing")
            if load and series != "warm-up":
                load.step(self.order == "load" and now() - self.ordered < load.plan["lease"])
                if load.stage != "waiting":
                    series = "load"
            if not load or load.stage in ("waiting", "running"):
                probe.step(series)
                self.take_answer(min(report, probe.due, load.next() if load else math.inf))
            else:  # later writes are neither at rest nor under load
                self.take_answer(report)
        if load:
            load.step(False)

    def check(self):
        """Waits for the last writes, and reads all blocks once more."""
        self.publish(stage="checking")
        probe, patience = self.probe, self.plan["patience"]
        end = now() + patience
        while (probe.writing or self.load and self.load.waiting) and self.take_answer(end):
            pass
        left = [block for block in probe.content if probe.is_free(block)]
        probe.unread.update(left)  # an earlier read says nothing about a block whose last read hangs
        depth = len(probe.reading) + CHECK_DEPTH
        while left or probe.reading:
            while left and len(probe.reading) < depth:
                probe.read(left.pop())
            if not self.take_answer(now() + patience):
                return


def is_running(directory):
    try:
        with open(directory + "/lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except FileNotFoundError:
        pass
    return False


def give_order(directory, order):
    write_file(directory + "/order", "%s %d" % (order, time.monotonic_ns()))


def start(directory, name, plan):
    os.makedirs(STATE_ROOT, 0o700, exist_ok=True)
    for old in os.scandir(STATE_ROOT):
        if old.is_dir(follow_symlinks=False) and not is_running(old.path):
            shutil.rmtree(old.path)
    os.mkdir(directory)
    lock = open(directory + "/lock", "w")  # the kernel releases it when the writer ends
    fcntl.flock(lock, fcntl.LOCK_EX)
    give_order(directory, "write")
    writer = Writer(directory, name, plan)
    writer.publish()
    ready, detached = os.pipe()
    if os.fork() != 0:
        os.close(detached)
        os.read(ready, 1)  # the end of the SSH session must not reach the writer
        return
    try:
        os.setsid()
        os.chdir("/")
        null = os.open(os.devnull, os.O_RDWR)
        for fd in (0, 1, 2):
            os.dup2(null, fd)
        os.close(detached)
        writer.publish(pid=os.getpid())
        writer.run()
    finally:
        os._exit(0)  # an orderly end would wait for requests that hang


def tell(directory, order):
    running = is_running(directory)  # first, so that the state of a writer that has ended is its last one
    if running:
        give_order(directory, order)
    try:
        with open(directory + "/state") as f:
            state = json.load(f)
    except FileNotFoundError:  # the node has booted
        state = {"stage": "unknown"}
    print(json.dumps(dict(state, running=running)))


def main(_, verb, identity, argument):
    name = "quorate-drill-" + identity
    if not OWN_IMAGE.fullmatch(name):
        sys.exit("wrong ID of a writer: " + identity)
    directory = os.path.join(STATE_ROOT, identity)
    if verb == "start":
        start(directory, name, json.loads(argument))
    else:
        tell(directory, argument)


main(*sys.argv[1:])
