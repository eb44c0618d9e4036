<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="holdfast 20261224-015844-b588" tests="345" failures="12" errors="3">
<testsuite name="power-off-master2" tests="14" failures="1" errors="0" skipped="2" time="42.142" timestamp="2026-12-24T02:12:08.797Z">
<properties>
<property name="hypothesis" value="When master2 loses power while it is a standby, neither the API through the VIP nor the workload is affected."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Fails – Standby: power off (API outage: 37 % for 14.4 s, until repair; 3.0 s at a stretch, limit 1.0 s; A healthy host gives up the VIP while etcd elects a leader (takeover of the VIP: 2.2 s, limit 250 ms))"/>
</properties>
<testcase classname="power-off-master2" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
<failure message="api-vip-new was down for ≥ 3.0 s, starting 11.0 s after the fault (30 × timeout, 1 × unreachable); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-vip-reused had not recovered 13.8 s after the fault (31 × timeout); the limit is 11.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-vip-new-h2 was down for ≥ 2.8 s, starting 11.0 s after the fault (15 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. And 10 more like these." type="fail">
api-vip-new was down for ≥ 3.0 s, starting 11.0 s after the fault (30 × timeout, 1 × unreachable); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-vip-reused had not recovered 13.8 s after the fault (31 × timeout); the limit is 11.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-vip-new-h2 was down for ≥ 2.8 s, starting 11.0 s after the fault (15 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. And 10 more like these.
measured: 38 comparisons
required: every capability fails or works as the design promises
violation: A healthy host gives up the VIP while etcd elects a leader (API: 37 % for 14.4 s; 3.0 s at a stretch, limit 1.0 s; takeover of the VIP: 2.2 s, limit 250 ms)
cause: A healthy host gives up the VIP while etcd elects a leader
what helps: Set --election-timeout=1000 (now 2500) and --heartbeat-interval=100 for etcd on fast networks and disks: renewals then wait up to 7 s instead of 10 s, and the VIP stays.
</failure>
</testcase>
<testcase classname="power-off-master2" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="18 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 170 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="power-off-master2" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="power-off-master2" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="scale-logapi-while-master2-down" tests="16" failures="1" errors="0" skipped="2" time="54.830" timestamp="2026-12-24T02:14:01.603Z">
<properties>
<property name="hypothesis" value="While master2 is down, logapi scales from 6 to 12, to 3 and back to 6 replicas without a failed request."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Fails – Standby: power off (API outage: 39 % for 13.7 s; 3.0 s at a stretch, limit 1.0 s; A healthy host gives up the VIP while etcd elects a leader (takeover of the VIP: 3.1 s, limit 250 ms))"/>
</properties>
<testcase classname="scale-logapi-while-master2-down" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="32 comparisons"/>
</properties>
<failure message="api-vip-new was down for 3.0–3.5 s, starting 11.0 s after the fault (13 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-vip-reused recovered 14.3–14.8 s after the fault (15 × timeout); the limit is 11.5 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.5 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-read-quorum recovered 14.4–14.9 s after the fault (15 × timeout); the limit is 11.5 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.5 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. And 4 more like these." type="fail">
api-vip-new was down for 3.0–3.5 s, starting 11.0 s after the fault (13 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-vip-reused recovered 14.3–14.8 s after the fault (15 × timeout); the limit is 11.5 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.5 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. api-read-quorum recovered 14.4–14.9 s after the fault (15 × timeout); the limit is 11.5 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.5 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left. And 4 more like these.
measured: 32 comparisons
required: every capability fails or works as the design promises
violation: A healthy host gives up the VIP while etcd elects a leader (API: 39 % for 13.7 s; 3.0 s at a stretch, limit 1.0 s; takeover of the VIP: 3.1 s, limit 250 ms)
cause: A healthy host gives up the VIP while etcd elects a leader
what helps: Set --election-timeout=1000 (now 2500) and --heartbeat-interval=100 for etcd on fast networks and disks: renewals then wait up to 7 s instead of 10 s, and the VIP stays.
</failure>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="21 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 168 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="demands-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every demand met within its time limit"/>
<property name="value" value="4 of 4 demands"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="service-uninterrupted" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="0 failed requests"/>
<property name="value" value="0 failed of 1003 requests"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="scale-logapi-while-master2-down" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="reboot-masters-in-turn" tests="13" failures="1" errors="0" skipped="1" time="112.064" timestamp="2026-12-24T02:01:40.214Z">
<properties>
<property name="hypothesis" value="When all control-plane nodes are drained and rebooted one after another, the API endpoint always leads to a working one, and each node is Ready again before the next one is drained."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Fails – Standby: drain, reboot (API outage (writes): 44 % for 14.2 s; 1.8 s at a stretch, limit 1.0 s; A healthy host gives up the VIP while etcd elects a leader (takeover of the VIP: 1.9 s, limit 250 ms))"/>
</properties>
<testcase classname="reboot-masters-in-turn" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="192 comparisons"/>
</properties>
<failure message="api-vip-new was down for ≥ 1.80 s, starting 12.75 s after the fault (19 × timeout); the limit is 1.00 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-reused was down for ≥ 1.80 s, starting 12.76 s after the fault (19 × timeout); the limit is 1.00 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-reused was down for ≥ 1.00 s, starting 93 ms after the healing began (11 × timeout); the limit is 1.00 s. The limit consists of request timeout 1 s. Expected: nothing disturbs clients. And 9 more like these." type="fail">
api-vip-new was down for ≥ 1.80 s, starting 12.75 s after the fault (19 × timeout); the limit is 1.00 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-reused was down for ≥ 1.80 s, starting 12.76 s after the fault (19 × timeout); the limit is 1.00 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-b is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-reused was down for ≥ 1.00 s, starting 93 ms after the healing began (11 × timeout); the limit is 1.00 s. The limit consists of request timeout 1 s. Expected: nothing disturbs clients. And 9 more like these.
measured: 192 comparisons
required: every capability fails or works as the design promises
violation: A healthy host gives up the VIP while etcd elects a leader (API writes: 44 % for 14.2 s; 1.8 s at a stretch, limit 1.0 s; takeover of the VIP: 1.9 s, limit 250 ms)
cause: A healthy host gives up the VIP while etcd elects a leader
what helps: Set --election-timeout=1000 (now 2500) and --heartbeat-interval=100 for etcd on fast networks and disks: renewals then wait up to 7 s instead of 10 s, and the VIP stays.
</failure>
</testcase>
<testcase classname="reboot-masters-in-turn" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="6 witnesses"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 499 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="reboot-masters-in-turn" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
</testsuite>
<testsuite name="reboot-master" tests="13" failures="1" errors="0" skipped="1" time="32.433" timestamp="2026-12-24T02:01:07.472Z">
<properties>
<property name="hypothesis" value="When one control-plane node is rebooted cleanly, clients reach another one through the API endpoint, and the node becomes Ready again."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Fails – Standby: reboot (API outage (writes): 42 % for 14.0 s, limit 11.4 s; A healthy host gives up the VIP while etcd elects a leader (takeover of the VIP: 590 ms, limit 250 ms))"/>
</properties>
<testcase classname="reboot-master" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
<failure message="api-vip-new was down for 2.1–2.3 s, starting 11.7 s after the fault (22 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-c is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-reused recovered 13.7–14.9 s after the fault (32 × timeout); the limit is 11.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-c is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-new-h2 was down for 2.2–2.6 s, starting 11.7 s after the fault (12 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-c is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. And 6 more like these." type="fail">
api-vip-new was down for 2.1–2.3 s, starting 11.7 s after the fault (22 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-c is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-reused recovered 13.7–14.9 s after the fault (32 × timeout); the limit is 11.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-c is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. api-vip-new-h2 was down for 2.2–2.6 s, starting 11.7 s after the fault (12 × timeout); the limit is 1.0 s. The limit consists of request timeout 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-c is down, 2 are left; or the VIP does not move; 3 etcd members need 2 for quorum; all are running. And 6 more like these.
measured: 38 comparisons
required: every capability fails or works as the design promises
violation: A healthy host gives up the VIP while etcd elects a leader (API writes: 42 % for 14.0 s, limit 11.4 s; takeover of the VIP: 590 ms, limit 250 ms)
cause: A healthy host gives up the VIP while etcd elects a leader
what helps: Set --election-timeout=1000 (now 2500) and --heartbeat-interval=100 for etcd on fast networks and disks: renewals then wait up to 7 s instead of 10 s, and the VIP stays.
</failure>
</testcase>
<testcase classname="reboot-master" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="1 witnesses"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="17 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 135 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="reboot-master" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
</testsuite>
<testsuite name="power-off-master" tests="14" failures="1" errors="0" skipped="2" time="47.744" timestamp="2026-12-24T02:00:19.381Z">
<properties>
<property name="hypothesis" value="When one control-plane node loses power, clients reach another one through the API endpoint, and the node becomes Ready again when the power returns."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Fails – Standby: power off (API outage: 1.1–1.3 s; 11.1 s since the fault, limit 10.2 s; A healthy host gives up the VIP while etcd elects a leader (takeover of the VIP: 1.2 s, limit 250 ms))"/>
</properties>
<testcase classname="power-off-master" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
<failure message="api-vip-new recovered 11.1–11.3 s after the fault (12 × timeout); the limit is 10.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-vip-reused recovered 12.1–12.4 s after the fault (22 × timeout); the limit is 11.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-vip-new-h2 recovered 10.9–11.3 s after the fault (5 × timeout); the limit is 10.4 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.4 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. And 1 more like these." type="fail">
api-vip-new recovered 11.1–11.3 s after the fault (12 × timeout); the limit is 10.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-vip-reused recovered 12.1–12.4 s after the fault (22 × timeout); the limit is 11.2 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-vip-new-h2 recovered 10.9–11.3 s after the fault (5 × timeout); the limit is 10.4 s. The limit consists of election of etcd (4 × election timeout) 10 s + two probe intervals 0.4 s. Expected: the VIP does not move; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. And 1 more like these.
measured: 38 comparisons
required: every capability fails or works as the design promises
violation: A healthy host gives up the VIP while etcd elects a leader (API: 1.1–1.3 s; 11.1 s since the fault, limit 10.2 s; takeover of the VIP: 1.2 s, limit 250 ms)
cause: A healthy host gives up the VIP while etcd elects a leader
what helps: Set --election-timeout=1000 (now 2500) and --heartbeat-interval=100 for etcd on fast networks and disks: renewals then wait up to 7 s instead of 10 s, and the VIP stays.
</failure>
</testcase>
<testcase classname="power-off-master" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="17 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 220 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="power-off-master" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="power-off-master" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="flap-vip-holder-link" tests="13" failures="2" errors="0" skipped="1" time="50.930" timestamp="2026-12-24T02:10:30.431Z">
<properties>
<property name="hypothesis" value="While the VIP holder's link flaps, the VIP may move back and forth; once the link is stable, exactly one control-plane node holds it."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Fails – VIP holder: link flaps (API outage: 49 % for 29.6 s, until repair (reads); Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 11.1 s, limit 250 ms))"/>
</properties>
<testcase classname="flap-vip-holder-link" name="vip-held-once" time="11.088">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="11088.495886171819"/>
</properties>
<failure message="cp-a and cp-c held the VIP at the same time for 11.1 s." type="fail">
cp-a and cp-c held the VIP at the same time for 11.1 s.
measured: ≥ 11.1 s
required: ≤ 250 ms at a time
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 11.1 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="flap-vip-holder-link" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
<failure message="Two hosts held the VIP for 6.1 s. Expected: only the holder of the lease has the VIP." type="fail">
Two hosts held the VIP for 6.1 s. Expected: only the holder of the lease has the VIP.
measured: 37 comparisons
required: every capability fails or works as the design promises
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 6.1 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="flap-vip-holder-link" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 164 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="flap-vip-holder-link" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: scheduling may fail until the fault is healed"/>
</testcase>
</testsuite>
<testsuite name="isolate-vip-holder" tests="15" failures="2" errors="0" skipped="2" time="41.758" timestamp="2026-12-24T02:09:16.277Z">
<properties>
<property name="hypothesis" value="When the VIP holder is cut off from all other hosts, another control-plane node takes over the VIP within the failover limit and serves API clients; once the network is back, exactly one node holds the VIP."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="34800"/>
<property name="survival" value="Fails – VIP holder: isolated (API outage: 19.9–20.1 s; Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 4.1 s, limit 250 ms))"/>
</properties>
<testcase classname="isolate-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
<failure message="Two hosts held the VIP for 4.1 s. Expected: only the holder of the lease has the VIP." type="fail">
Two hosts held the VIP for 4.1 s. Expected: only the holder of the lease has the VIP.
measured: 37 comparisons
required: every capability fails or works as the design promises
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 4.1 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="isolate-vip-holder" name="vip-held-once" time="4.095">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="4095.0598033281276"/>
</properties>
<failure message="cp-c and cp-b held the VIP at the same time for 4.1 s." type="fail">
cp-c and cp-b held the VIP at the same time for 4.1 s.
measured: ≥ 4.1 s
required: ≤ 250 ms at a time
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 4.1 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="isolate-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="7 witnesses"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="20 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 106 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="vip-moved-within-budget" time="17.531">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 34800 ms until cp-a or cp-b holds the VIP"/>
<property name="lowerMs" value="17453.603092656238"/>
<property name="upperMs" value="17531.11892565631"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="isolate-vip-holder" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="isolate-vip-holder" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="hang-apiserver-on-vip-holder" tests="15" failures="2" errors="0" skipped="2" time="32.112" timestamp="2026-12-24T02:08:43.895Z">
<properties>
<property name="hypothesis" value="When the apiserver on the VIP holder hangs, the health check times out and the VIP moves to a control-plane node with a working apiserver."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="24800"/>
<property name="survival" value="Fails – VIP holder: apiserver hangs (API outage: at least 20.1 s; Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 2.2 s, limit 250 ms))"/>
</properties>
<testcase classname="hang-apiserver-on-vip-holder" name="vip-held-once" time="2.238">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="2237.7950532031246"/>
</properties>
<failure message="cp-a and cp-c held the VIP at the same time for 2.2 s." type="fail">
cp-a and cp-c held the VIP at the same time for 2.2 s.
measured: ≥ 2.2 s
required: ≤ 250 ms at a time
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 2.2 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
<failure message="Two hosts held the VIP for 1.1 s. Expected: only the holder of the lease has the VIP." type="fail">
Two hosts held the VIP for 1.1 s. Expected: only the holder of the lease has the VIP.
measured: 37 comparisons
required: every capability fails or works as the design promises
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 1.1 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="1 witnesses"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 62 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="vip-moved-within-budget" time="18.015">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 24800 ms until cp-b or cp-c holds the VIP"/>
<property name="lowerMs" value="17953.884640874923"/>
<property name="upperMs" value="18014.796788875014"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="hang-apiserver-on-vip-holder" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="etcd-leader-down" tests="14" failures="1" errors="1" skipped="2" time="49.568" timestamp="2026-12-24T02:06:11.332Z">
<properties>
<property name="hypothesis" value="When the etcd leader is killed, the remaining members elect a new one within the election timeout if they have quorum; otherwise the API is unavailable until the member is back."/>
<property name="verdict" value="fail"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="34800"/>
<property name="survival" value="Fails – etcd member: killed (API outage: at least 18.7 s; Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 1.1 s, limit 250 ms))"/>
</properties>
<testcase classname="etcd-leader-down" name="vip-held-once" time="1.051">
<properties>
<property name="verdict" value="fail"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="1050.9371576874983"/>
</properties>
<failure message="cp-a and cp-c held the VIP at the same time for 1.1 s." type="fail">
cp-a and cp-c held the VIP at the same time for 1.1 s.
measured: ≥ 1.1 s
required: ≤ 250 ms at a time
violation: Two hosts have the VIP, because kube-vip removes it late (two holders of the VIP: 1.1 s, limit 250 ms)
cause: Two hosts have the VIP, because kube-vip removes it late
what helps: Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.
</failure>
</testcase>
<testcase classname="etcd-leader-down" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="20 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="inconclusive"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
<error message="api-read-quorum was still down 12.2 s after the fault, when it was healed; the limit is 36.2 s. The limit consists of election of etcd 10 s + lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-write was still down 12.2 s after the fault, when it was healed; the limit is 36.2 s. The limit consists of election of etcd 10 s + lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-watch was still down 12.2 s after the fault, when it was healed; the limit is 37.0 s. The limit consists of election of etcd 10 s + lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s + timeout of the open connection 1 s + timeout of the watch 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. And 4 more like these." type="inconclusive">
api-read-quorum was still down 12.2 s after the fault, when it was healed; the limit is 36.2 s. The limit consists of election of etcd 10 s + lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-write was still down 12.2 s after the fault, when it was healed; the limit is 36.2 s. The limit consists of election of etcd 10 s + lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. api-watch was still down 12.2 s after the fault, when it was healed; the limit is 37.0 s. The limit consists of election of etcd 10 s + lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s + timeout of the open connection 1 s + timeout of the watch 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; cp-a is down, 2 are left. And 4 more like these.
measured: 37 comparisons
required: every capability fails or works as the design promises
</error>
</testcase>
<testcase classname="etcd-leader-down" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 143 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="etcd-leader-down" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="etcd-leader-down" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="kill-apiserver" tests="14" failures="0" errors="1" skipped="2" time="38.068" timestamp="2026-12-24T01:58:46.076Z">
<properties>
<property name="hypothesis" value="When the apiserver on one control-plane node dies and is not restarted, clients reach another one through the API endpoint."/>
<property name="verdict" value="inconclusive"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="24800"/>
<property name="survival" value="Inconclusive – VIP holder: apiserver killed (API outage: 14.5–14.7 s (on open connections); 14.6 s since the fault; api-vip-reused was still down 15.1 s after the fault, when it was healed; the limit is 26.0 s)"/>
</properties>
<testcase classname="kill-apiserver" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="18 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="inconclusive"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
<error message="api-vip-reused was still down 15.1 s after the fault, when it was healed; the limit is 26.0 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; all are running. api-vip-reused-h2 was still down 15.1 s after the fault, when it was healed; the limit is 26.2 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; all are running. api-read-quorum was still down 15.1 s after the fault, when it was healed; the limit is 26.2 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; all are running. And 3 more like these." type="inconclusive">
api-vip-reused was still down 15.1 s after the fault, when it was healed; the limit is 26.0 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; all are running. api-vip-reused-h2 was still down 15.1 s after the fault, when it was healed; the limit is 26.2 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; all are running. api-read-quorum was still down 15.1 s after the fault, when it was healed; the limit is 26.2 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-b or cp-c; 3 etcd members need 2 for quorum; all are running. And 3 more like these.
measured: 37 comparisons
required: every capability fails or works as the design promises
</error>
</testcase>
<testcase classname="kill-apiserver" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 84 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="kill-apiserver" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="kill-apiserver" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="hang-apiserver" tests="13" failures="0" errors="0" skipped="1" time="20.070" timestamp="2026-12-24T01:59:24.472Z">
<properties>
<property name="hypothesis" value="When the apiserver on one control-plane node accepts connections but does not answer, clients reach another one through the API endpoint."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Standby: apiserver hangs (API outage: none)"/>
</properties>
<testcase classname="hang-apiserver" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="1 witnesses"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="30 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="39 comparisons"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 118 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="hang-apiserver" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="isolate-master" tests="14" failures="0" errors="0" skipped="2" time="34.170" timestamp="2026-12-24T01:59:44.900Z">
<properties>
<property name="hypothesis" value="When one control-plane node is cut off from the network, clients reach another one through the API endpoint."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Standby: isolated (API outage: none)"/>
</properties>
<testcase classname="isolate-master" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="7 witnesses"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 172 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="isolate-master" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="isolate-master" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="kill-controller-manager-leader" tests="14" failures="0" errors="0" skipped="1" time="44.277" timestamp="2026-12-24T02:03:32.979Z">
<properties>
<property name="hypothesis" value="When the leading controller-manager dies and is not restarted, another one takes over after the 15 s lease expires, and neither the API nor the workload is affected."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Control-plane node: controller-manager killed (API outage: none)"/>
</properties>
<testcase classname="kill-controller-manager-leader" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="43 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 256 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="demands-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every demand met within its time limit"/>
<property name="value" value="1 of 1 demand"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="kill-controller-manager-leader" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
</testsuite>
<testsuite name="kill-scheduler-leader" tests="14" failures="0" errors="0" skipped="1" time="35.950" timestamp="2026-12-24T02:04:17.584Z">
<properties>
<property name="hypothesis" value="When the leading scheduler dies and is not restarted, another one takes over after the 15 s lease expires, and neither the API nor the workload is affected."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Control-plane node: scheduler killed (API outage: none)"/>
</properties>
<testcase classname="kill-scheduler-leader" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="18 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 180 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="demands-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every demand met within its time limit"/>
<property name="value" value="1 of 1 demand"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="kill-scheduler-leader" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
</testsuite>
<testsuite name="etcd-member-down" tests="14" failures="0" errors="0" skipped="2" time="76.980" timestamp="2026-12-24T02:04:53.888Z">
<properties>
<property name="hypothesis" value="When an etcd follower is stopped, the API stays available only if the remaining members have quorum; when the member restarts with its data, it rejoins without manual intervention."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – etcd member: stopped (API outage: none)"/>
</properties>
<testcase classname="etcd-member-down" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 387 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="etcd-member-down" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="etcd-member-down" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="kill-kubelet-on-vip-holder" tests="12" failures="0" errors="0" time="29.910" timestamp="2026-12-24T02:07:01.261Z">
<properties>
<property name="hypothesis" value="When kubelet dies on the VIP holder, its static pods keep serving; the VIP moves only if a guard stops keepalived in that case, and any API outage lasts no longer than that failover."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Control-plane node: kubelet killed (API outage: none)"/>
</properties>
<testcase classname="kill-kubelet-on-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="39 comparisons"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 150 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
</testsuite>
<testsuite name="kill-kubelet-on-standby" tests="12" failures="0" errors="0" time="27.702" timestamp="2026-12-24T02:07:31.494Z">
<properties>
<property name="hypothesis" value="When kubelet dies on a standby control-plane node, clients are not affected and the VIP does not move."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Control-plane node: kubelet killed (API outage: none)"/>
</properties>
<testcase classname="kill-kubelet-on-standby" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="39 comparisons"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 141 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="kill-kubelet-on-standby" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
</testsuite>
<testsuite name="kill-apiserver-on-vip-holder" tests="15" failures="0" errors="1" skipped="2" time="44.093" timestamp="2026-12-24T02:07:59.485Z">
<properties>
<property name="hypothesis" value="When the apiserver on the VIP holder dies and is not restarted, the health check moves the VIP to a control-plane node with a working apiserver within the failover limit."/>
<property name="verdict" value="inconclusive"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="24800"/>
<property name="survival" value="Inconclusive – VIP holder: apiserver killed (API outage: at least 19.1 s; api-vip-new was still down 19.1 s after the fault, when it was healed; the limit is 25.0 s)"/>
</properties>
<testcase classname="kill-apiserver-on-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="inconclusive"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
<error message="api-vip-new was still down 19.1 s after the fault, when it was healed; the limit is 25.0 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-a or cp-b; 3 etcd members need 2 for quorum; all are running. api-vip-reused was still down 19.1 s after the fault, when it was healed; the limit is 26.0 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-a or cp-b; 3 etcd members need 2 for quorum; all are running. api-vip-new-h2 was still down 19.1 s after the fault, when it was healed; the limit is 25.2 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-a or cp-b; 3 etcd members need 2 for quorum; all are running. And 5 more like these." type="inconclusive">
api-vip-new was still down 19.1 s after the fault, when it was healed; the limit is 25.0 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-a or cp-b; 3 etcd members need 2 for quorum; all are running. api-vip-reused was still down 19.1 s after the fault, when it was healed; the limit is 26.0 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.2 s + timeout of the open connection 1 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-a or cp-b; 3 etcd members need 2 for quorum; all are running. api-vip-new-h2 was still down 19.1 s after the fault, when it was healed; the limit is 25.2 s. The limit consists of lease duration 15 s + two looks at the lease (2 × 2.2 × retry period) 8.8 s + takeover allowance 1 s + two probe intervals 0.4 s. Expected: the lease plndr-cp-lock expires, and the VIP moves to cp-a or cp-b; 3 etcd members need 2 for quorum; all are running. And 5 more like these.
measured: 37 comparisons
required: every capability fails or works as the design promises
</error>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 122 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="vip-moved-within-budget" time="19.883">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 24800 ms until cp-a or cp-b holds the VIP"/>
<property name="lowerMs" value="19797.462845656322"/>
<property name="upperMs" value="19882.869735656306"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="kill-apiserver-on-vip-holder" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="isolate-standby" tests="14" failures="0" errors="0" skipped="2" time="31.780" timestamp="2026-12-24T02:09:58.357Z">
<properties>
<property name="hypothesis" value="When a standby control-plane node is cut off from the network, API clients are not affected, even if that node takes the VIP itself."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Standby: isolated (API outage: none)"/>
</properties>
<testcase classname="isolate-standby" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="7 witnesses"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="19 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 160 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="isolate-standby" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="isolate-standby" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="power-off-vip-holder" tests="15" failures="0" errors="0" skipped="2" time="46.706" timestamp="2026-12-24T02:11:21.684Z">
<properties>
<property name="hypothesis" value="When the VIP holder loses power, another control-plane node takes over the VIP within the failover limit and serves API clients; when power returns, the failed node becomes Ready again."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="34800"/>
<property name="survival" value="Survives – VIP holder: power off (API outage: 16.3–16.5 s)"/>
</properties>
<testcase classname="power-off-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="17 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 153 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="vip-moved-within-budget" time="15.546">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 34800 ms until cp-a or cp-b holds the VIP"/>
<property name="lowerMs" value="15363.489550718688"/>
<property name="upperMs" value="15546.032327718684"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="power-off-vip-holder" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="power-off-vip-holder" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="reboot-vip-holder" tests="13" failures="0" errors="0" skipped="1" time="32.197" timestamp="2026-12-24T02:12:51.248Z">
<properties>
<property name="hypothesis" value="When the VIP holder is rebooted cleanly, its keepalived releases the VIP, another control-plane node takes it over at once, and the rebooted node becomes Ready again."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="34800"/>
<property name="survival" value="Survives – VIP holder: reboot (API outage: 12.2–12.4 s)"/>
</properties>
<testcase classname="reboot-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="1 witnesses"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="17 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="37 comparisons"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 104 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="reboot-vip-holder" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
</testsuite>
<testsuite name="power-off-node1" tests="12" failures="0" errors="0" time="37.479" timestamp="2026-12-24T02:13:23.774Z">
<properties>
<property name="hypothesis" value="When node1 loses power, pods on the other workers keep serving; the API stays available only if etcd has quorum without the member on node1, which a two-member cluster does not."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Worker: power off (API outage: none)"/>
</properties>
<testcase classname="power-off-node1" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="18 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="39 comparisons"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 189 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="power-off-node1" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
</testsuite>
<testsuite name="roll-logapi-while-master2-down" tests="16" failures="0" errors="0" skipped="2" time="40.685" timestamp="2026-12-24T02:14:56.725Z">
<properties>
<property name="hypothesis" value="While master2 is down, logapi is updated from v1 to v2 without a single failed request."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Standby: power off (API outage: none)"/>
</properties>
<testcase classname="roll-logapi-while-master2-down" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="2 witnesses"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="21 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="32 comparisons"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 163 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="demands-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every demand met within its time limit"/>
<property name="value" value="3 of 3 demands"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="service-uninterrupted" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="0 failed requests"/>
<property name="value" value="0 failed of 816 requests"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="not judged: scheduling" time="0.000">
<skipped message="scheduling: the fault was healed before a lease renewal was due"/>
</testcase>
<testcase classname="roll-logapi-while-master2-down" name="not judged: other nodes" time="0.000">
<skipped message="other nodes: it takes a fault of 55.0 s to show whether a node that lost its apiserver stays Ready"/>
</testcase>
</testsuite>
<testsuite name="heal-logapi" tests="14" failures="0" errors="0" time="381.265" timestamp="2026-12-24T02:15:37.764Z">
<properties>
<property name="hypothesis" value="logapi returns to full strength on its own after a pod is deleted, after a container is killed, and after a worker is lost."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="survival" value="Survives – Worker: kubelet killed (API outage: none)"/>
</properties>
<testcase classname="heal-logapi" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="3 witnesses"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="26 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="33 comparisons"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 1475 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="vip-held-once" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≤ 250 ms at a time"/>
<property name="lowerMs" value="0"/>
<property name="upperMs" value="0"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="other-nodes-ready" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="nodes without a fault stay Ready"/>
<property name="value" value="4 of 4 nodes"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="demands-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every demand met within its time limit"/>
<property name="value" value="3 of 3 demands"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="heal-logapi" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
</testsuite>
<testsuite name="hang-kube-vip-on-vip-holder" tests="12" failures="0" errors="0" time="88.532" timestamp="2026-12-24T02:22:00.190Z">
<properties>
<property name="hypothesis" value="When kube-vip hangs on the VIP holder, another control-plane node takes over the VIP when the lease expires, and both have the address until kube-vip resumes."/>
<property name="verdict" value="pass"/>
<property name="cleanliness" value="clean"/>
<property name="budgetMs" value="24800"/>
<property name="survival" value="Survives – VIP holder: kube-vip hangs (API outage: 36 % for 15.6 s after repair (writes); 4.6 s summed)"/>
</properties>
<testcase classname="hang-kube-vip-on-vip-holder" name="scenario-completed" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all steps completed"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="fault-took-effect" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every witness confirms every fault"/>
<property name="value" value="1 witnesses"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="steady-before" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="steady state before the fault, and an API that answers"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="baseline-load" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="before the fault: ≥ 5 samples per series, ≥ 10 acknowledged writes and at least half of those due"/>
<property name="value" value="24 acknowledged writes"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="enough-samples" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="≥ 90 % of the expected samples, no gap over 5 intervals, sampler on time"/>
<property name="value" value="100 % of the expected samples"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="clock-steady" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="clock jumps ≤ 50 ms"/>
<property name="value" value="0 ms"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="only-declared-faults" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no restarts other than those the faults explain"/>
<property name="value" value="0 unexplained"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="outcome-as-expected" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="every capability fails or works as the design promises"/>
<property name="value" value="38 comparisons"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="acknowledged-writes-kept" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all acknowledged records stored once and in order, no refused record stored"/>
<property name="value" value="0 of 195 acknowledged records lost"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="vip-held-once" time="16.452">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="no limit while the fault keeps the hosts from resolving it"/>
<property name="lowerMs" value="16452.353668828262"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="one-holder-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="exactly one holder at the end"/>
<property name="value" value="1 holder"/>
</properties>
</testcase>
<testcase classname="hang-kube-vip-on-vip-holder" name="nodes-ready-afterwards" time="0.000">
<properties>
<property name="verdict" value="pass"/>
<property name="limit" value="all 5 nodes Ready, steady state afterwards"/>
<property name="value" value="5 of 5 nodes"/>
</properties>
</testcase>
</testsuite>
</testsuites>
