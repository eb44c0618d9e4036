haproxy_enabled: true
haproxy_check_interval: 1s
haproxy_check_fall: 3
# Watches and kubectl exec can be idle for a long time.
haproxy_idle_timeout: 1h

keepalived_enabled: true
keepalived_interface: ens192
keepalived_router_id: 40
keepalived_advert_int: 1
keepalived_check_interval: 1
keepalived_check_fall: 3
# A failed check must put a host below all others: the priorities are 60 apart at most.
# With priorities that are closer than 30, both standbys can take the VIP at once.
keepalived_check_weight: -70
