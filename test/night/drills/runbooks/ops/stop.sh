#!/bin/sh -e
mkdir -p /root/stopped
mv /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/manifests/kube-*.yaml /root/stopped
sleep 2
while pkill -KILL -x 'etcd|kube-apiserver|kube-controller|kube-scheduler'; do sleep 1; done
