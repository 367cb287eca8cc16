# Prints what uses disks or partitions, and what is on them: perl - /etc/pve DEVICE... It writes to no device.
# A line has a key, a space and a value. The key "device" begins the answer for the next device.
use strict;
use warnings;
use Cwd qw(realpath);
use Fcntl qw(O_ACCMODE O_EXCL O_NONBLOCK O_RDONLY);

my ($cluster_files, @devices) = @ARGV;

# Seconds for all devices together. That is enough for a sleeping disk to spin up.
my $time_left = 30;

sub lines_of_file {
    open(my $file, '<', $_[0]) or return;
    chomp(my @lines = <$file>);
    return @lines;
}

sub lines_of_program {
    open(my $output, '-|', @_) or die "$_[0]: $!\n";
    chomp(my @lines = <$output>);
    close($output) or print "unreadable $_[0] has failed\n";
    return @lines;
}

# Lines for the users that do not claim a device from the kernel, by device.
my %users;

# Programs that only inspect disks are left out: udev and LVM do not open them for writing, and smartctl sets O_NONBLOCK.
for my $link (glob '/proc/[0-9]*/fd/*') {
    my $device = readlink($link) // next;
    next unless $device =~ m{^/dev/} && -b $device;

    my ($pid, $fd) = $link =~ /(\d+)/g;
    my ($flags) = map { /^flags:\s*(\d+)/ ? oct($1) : () } lines_of_file("/proc/$pid/fdinfo/$fd");
    my ($program) = lines_of_file("/proc/$pid/comm");
    next unless defined $flags && defined $program;    # the process has ended
    push @{ $users{$device} }, "program $program" if $flags & O_ACCMODE && !($flags & O_NONBLOCK);
}

for my $file (glob '/sys/block/loop*/loop/backing_file') {
    push @{ $users{$_} }, 'claimed' for lines_of_file($file);
}

sub note_guests {
    my ($directory, $pattern) = @_;
    for my $file (glob "$directory/{qemu-server,lxc}/*.conf") {
        my ($vmid) = $file =~ m{/(\d+)\.conf$} or next;
        for my $path (map { m{[\s=](/dev/[^\s,]+)}g } grep { !/^#/ } lines_of_file($file)) {
            push @{ $users{ realpath($path) // $path } }, "guest $vmid" if $path =~ $pattern;
        }
    }
}

# A guest of another node can use a shared disk. Only a worldwide name means the same disk there.
note_guests($cluster_files, qr{^/dev/});
note_guests("$cluster_files/nodes/*", qr{^/dev/disk/by-id/(wwn-|scsi-3|nvme-eui\.)});

# Returns the PCI addresses that a resource mapping has on this node.
sub mapped_addresses {
    my ($mapping) = @_;
    my ($node) = map { /^([^.]+)/ } lines_of_file('/proc/sys/kernel/hostname');
    my ($section, @addresses) = ('');
    for (lines_of_file("$cluster_files/mapping/pci.cfg")) {
        $section = $1 if /^([^\s#]+)/;
        next unless $section eq $mapping && /^\s+map\s/ && /[\s,]node=\Q$node\E(,|\s*$)/;
        push @addresses, split /;/, $1 if /[\s,]path=([^\s,]+)/;
    }
    return @addresses;
}

# Returns the disks of a controller. An address without a function means all functions.
sub disks_at_address {
    my ($domain, $slot, $function) = lc($_[0]) =~ /^(?:([0-9a-f]{4,}):)?([0-9a-f]{2}:[0-9a-f]{2})(?:\.(\d))?$/ or return;
    my $pattern = sprintf '/%s:%s\.%s/', $domain // '0000', $slot, $function // '\d';
    my @disks;
    for my $disk (glob '/sys/block/*') {
        # An NVMe that supports multipath is a virtual device with links to its controllers.
        next unless grep { (realpath($_) // '') =~ $pattern } $disk, glob "$disk/device/nvme*";
        push @disks, $disk =~ s{^/sys/block}{/dev}r =~ tr{!}{/}r;
    }
    return @disks;
}

# The node sees the disks of a controller that is passed to a VM until that VM starts.
for my $file (glob "$cluster_files/qemu-server/*.conf") {
    my ($vmid) = $file =~ m{/(\d+)\.conf$} or next;
    for my $option (map { /^hostpci\d+:\s*(\S+)/ ? split(/,/, $1) : () } lines_of_file($file)) {
        my @addresses = $option =~ /^mapping=(.+)/ ? mapped_addresses($1) : split /;/, $option =~ s/^host=//r;
        push @{ $users{$_} }, "guest $vmid" for map { disks_at_address($_) } @addresses;
    }
}

sub probe {
    my ($device) = @_;
    my $name = $device =~ s{^/dev/}{}r =~ tr{/}{!}r;
    my @partitions = map { '/dev/' . (split m{/})[-2] =~ tr{!}{/}r } glob "/sys/class/block/$name/*/partition";
    my @parent = -e "/sys/class/block/$name/partition" ? '/dev/' . (split m{/}, readlink "/sys/class/block/$name")[-2] : ();
    print "$_\n" for map { @{ $users{$_} // [] } } $device, @partitions, @parent;

    # An exclusive open of a disk also fails if only one of its partitions is claimed.
    if (sysopen(my $exclusive, $device, O_RDONLY | O_EXCL)) {
        close($exclusive);
    } elsif ($!{EBUSY}) {
        print "claimed\n";
    }

    for my $path ($device, @partitions) {
        my ($file, $start);
        if (!sysopen($file, $path, O_RDONLY) || !defined sysread($file, $start, 512)) {
            print "unreadable $!\n";
        } elsif ($start =~ /^bluestore block device\n([-0-9a-f]{36})\n/) {
            print "osd $1\n";
        }
    }

    my $has_table;
    for (lines_of_program(qw(wipefs --no-act --noheadings --output), 'TYPE,USAGE', $device)) {
        my ($type, $usage) = split;
        if (($usage // '') ne 'partition-table') {
            print "signature $type\n";
        } elsif ($type eq 'PMBR' || $type eq 'dos') {    # without one of these, a GPT is a leftover that nothing reads
            $has_table = 1;
        }
    }
    if ($has_table) {
        print "partition $_\n" for lines_of_program(qw(partx --raw --noheadings --output UUID -), $device);
    }
}

# Each device gets a process, because a read from a disk that hangs can ignore all signals.
sub start_probe {
    my ($device) = @_;
    pipe(my $reader, my $writer) or die "pipe: $!\n";
    my $pid = fork() // die "fork: $!\n";
    return { device => $device, pid => $pid, output => $reader } if $pid;

    # SSH would wait for a process that still has the outputs of this script.
    open(STDOUT, '>&', $writer) && open(STDERR, '>', '/dev/null') or die "redirect the output: $!\n";
    setpgrp();
    $| = 1;
    exit 0 if eval { probe($device); 1 };
    print $@;
    exit 1;
}

# Returns the lines of a probe. The wait counts against $time_left.
sub finish_probe {
    my ($probe) = @_;
    my $lines = '';
    while (1) {
        vec(my $handles = '', fileno($probe->{output}), 1) = 1;
        (my $ready, $time_left) = select($handles, undef, undef, $time_left);
        if ($ready < 1) {
            kill '-KILL', $probe->{pid};
            return "${lines}unreadable no answer\n";
        }
        last unless sysread($probe->{output}, $lines, 4096, length $lines) // die "read: $!\n";
    }

    waitpid($probe->{pid}, 0);
    die "cannot examine $probe->{device}: $lines\n" if $?;
    return $lines;
}

my @probes = map { start_probe(realpath($_) // $_) } @devices;
print "device $_->{device}\n", finish_probe($_) for @probes;
print "end\n";
