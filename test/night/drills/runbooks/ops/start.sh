#!/bin/sh -e
mv /root/stopped/*.yaml /etc/kubernetes/manifests
