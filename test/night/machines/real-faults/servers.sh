#!/bin/sh
# Gives a host what a peer can observe: a server in a unit on port 80, one in a pod on port 81, and VRRP adverts.
# Usage: servers.sh INTERFACE ROUTER-ID VIP
set -eu
for port in 80 81; do
  cat > /etc/haproxy/$port.cfg << END
global
  maxconn 100
frontend any
  mode http
  bind :$port
  timeout client 1h
  http-request return status 200
END
done
mv /etc/haproxy/80.cfg /etc/haproxy/haproxy.cfg

# Like a pod under containerd, this server has a network namespace of its own, and outlives the unit that started it.
cp /usr/sbin/haproxy /usr/local/sbin/pod-server
cat > /usr/local/sbin/start-pod << 'END'
#!/bin/sh -e
ip netns add pod
ip link add to-pod type veth peer name eth0 netns pod
ip address add 192.168.81.1/24 dev to-pod
ip link set to-pod up
ip -n pod address add 192.168.81.2/24 dev eth0
ip -n pod link set eth0 up
ip -n pod route add default via 192.168.81.1
iptables -t nat -A PREROUTING -p tcp --dport 81 -j DNAT --to-destination 192.168.81.2
ip netns exec pod pod-server -D -f /etc/haproxy/81.cfg
END
chmod +x /usr/local/sbin/start-pod
cat > /etc/systemd/system/pod.service << 'END'
[Service]
Type=oneshot
RemainAfterExit=yes
KillMode=process
ExecStart=/usr/local/sbin/start-pod
[Install]
WantedBy=multi-user.target
END

cat > /etc/keepalived/keepalived.conf << END
vrrp_instance one {
  state MASTER
  interface $1
  virtual_router_id $2
  virtual_ipaddress {
    $3
  }
}
END
systemctl disable --now containerd rsyslog
systemctl enable --now haproxy pod keepalived
sync --file-system /var
