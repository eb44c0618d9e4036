# Prints the programs that this host lacks, one per line, and the word "images" if its containerd lacks images.
# Prints nothing if the host has everything that it needs.
# Variables: needed useful images
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables
missing() { for program in "$@"; do command -v "$program" > /dev/null || echo "$program"; done; }
programs=$(missing $needed)
known=$(ctr --namespace k8s.io images ls -q 2> /dev/null)
for image in $images; do echo "$known" | grep -qxF "$image" || { lacks_images=images; break; }; done
[ -z "$programs$lacks_images" ] || { missing $needed $useful; echo $lacks_images; }
exit 0
