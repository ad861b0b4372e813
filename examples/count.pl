#!/usr/bin/env perl
# Prints a key's running count for each of its lines, in the protocol of docs/internals/formats/operator.md.
#
#     rainstorm run 'file:access.log | by 7 | operator ./count.pl'
use strict;
use warnings;

binmode $_ for \*STDIN, \*STDOUT;
$| = 1;

sub send_frame {
    my ($name, @lines) = @_;
    my $body = join "", map { "$_\n" } @lines;
    print "$name ", length $body, "\n", $body;
}

my (%count, %changed, @keys);
while (my $header = <STDIN>) {
    my ($name, $size) = split " ", $header;
    read(STDIN, my $body, $size) == $size or last;
    my @lines = $body =~ /(.*)\n/g;
    if    ($name eq "hello")  { send_frame "ready", "version=1" }
    elsif ($name eq "state")  { my %state = @lines; @count{keys %state} = values %state }
    elsif ($name eq "forget") { delete @count{@lines} }
    elsif ($name eq "keys")   { @keys = @lines }
    elsif ($name eq "lines") {
        send_frame "out", map { "$_\t" . ($changed{$_} = ++$count{$_}) } @keys ? @keys : @lines;
        @keys = ();
    }
    elsif ($name eq "flush") {
        send_frame "put", %changed;
        send_frame "done";
        %changed = ();
    }
}
