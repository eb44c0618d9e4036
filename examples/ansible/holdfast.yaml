# Whichever host or program we lose, clients must connect, read and write again within this time.
limits:
  api-access outage in single-failures: 15s

# What we know and live with. Any other finding or failure turns the jobs red.
accept:
  - id: second-holder-cannot-serve
    where: soak
    upTo: repair
    reason: A frozen host keeps answering for the VIP. Only a hardware watchdog would help, and our hosts have none.
  - id: second-holder-cannot-serve
    where: partition-masters
    upTo: repair
    reason: Our check has a weight, so a holder that is cut off from the other nodes keeps announcing the VIP.
