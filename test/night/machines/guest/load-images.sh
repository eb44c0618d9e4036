#!/bin/sh
# Fills the engine's store from stdin before the machine boots. Under emulation, that takes many minutes.
set -eu
dockerd --bridge none --iptables=false --ip6tables=false --log-level error &
timeout 120 sh -c 'until docker info > /dev/null 2>&1; do sleep 1; done'
docker load
kill $!
wait
