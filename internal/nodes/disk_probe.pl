# Prints what uses disks or partitions, and what is on them: perl - /etc/pve DEVICE... It writes to no device.
# A line has a key, a space and a value. The key "device" begins the answer for the next device.
use strict;
use warnings;
use Cwd qw(realpath);
use Fcntl qw(O_ACCMODE O_EXCL O_NONBLOCK O_RDONLY);

my ($cluster_files, @devices) = @ARGV;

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

for my $argument (@devices) {
    my $device = realpath($argument) // $argument;
    my $name = $device =~ s{^/dev/}{}r =~ tr{/}{!}r;
    my @partitions = map { '/dev/' . (split m{/})[-2] =~ tr{!}{/}r } glob "/sys/class/block/$name/*/partition";
    my @parent = -e "/sys/class/block/$name/partition" ? '/dev/' . (split m{/}, readlink "/sys/class/block/$name")[-2] : ();
    print "device $device\n";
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
print "end\n";
