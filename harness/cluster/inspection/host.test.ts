import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const FUNCTIONS = ['host.sh', 'boot.sh']
  .map((name) => readFileSync(new URL(name, import.meta.url), 'utf8'))
  .join('');
const [VIP, OWN, PORT] = ['-d 192.0.2.10/32', '-d 192.0.2.11/32', '-p tcp -m tcp --dport 6443'];

test.each([
  [true, 'ACCEPT', [`${VIP} ${PORT} -j DROP`]],
  [true, 'ACCEPT', [`! ${OWN} ! -i lo ${PORT} -j REJECT --reject-with tcp-reset`]],
  [true, 'DROP', ['-i lo -j ACCEPT', `${OWN} ${PORT} -m comment --comment "the API" -j ACCEPT`]],
  [false, 'DROP', ['-j ufw-before-input']],
  [false, 'DROP', ['-p tcp -m multiport --dports 22,6443 -j ACCEPT']],
  [false, 'DROP', [`${OWN} -j ACCEPT`, `-s 192.0.2.0/24 ${VIP} -j ACCEPT`]],
  [false, 'ACCEPT', [`${VIP} -p tcp -m tcp --dport 22 -j DROP`]],
])('the VIP is blocked: %s, with the policy %s and %j', (isBlocked, policy, rules) => {
  const listed = [`-P INPUT ${policy}`, ...rules.map((rule) => `-A INPUT ${rule}`)].join('\n');
  const input = `${FUNCTIONS}\niptables() { echo '${listed}'; }\nvip_rules 192.0.2.10 6443 192.0.2.11`;
  expect(execFileSync('sh', { input, encoding: 'utf8' }).startsWith('vip-rule')).toBe(isBlocked);
});

test.each([
  ['$folder/my settings (ignore_errors=no)', false],
  ['$folder/my* (ignore_errors=no)', false],
  ['$folder/other (ignore_errors=yes)', false],
  ['$folder/other* (ignore_errors=no)', true],
  ['{ path=$folder/my settings ; argv[]=x ; ignore_errors=no ; pid=0 }', false],
  ['{ path=$folder/other ; argv[]=x ; ignore_errors=no ; pid=0 }', true],
])('a unit with %s lacks a file: %s', (shown, isMissing) => {
  const input = `${FUNCTIONS}
    folder=$(mktemp -d) && touch "$folder/my settings"
    property() { echo "${shown}"; }
    required_files kubelet; rm -r "$folder"`;
  expect(execFileSync('sh', { input, encoding: 'utf8' }).startsWith('refused')).toBe(isMissing);
});

test.each([
  ['lo', 1, 'lo\tanswers'],
  ['lo', 0, 'lo\tsilent'],
  ['eth0', 0, 'eth0\tanswers'],
])('the VIP is on %s, and the search for arp_ignore ends with %i', (device, code, expected) => {
  const input = `${FUNCTIONS}
    ip() { echo '1: ${device} inet 192.0.2.10/32'; }; grep() { return ${code}; }; arptables() { :; }
    vip_on_host 192.0.2.10 192.0.2.11`;
  expect(execFileSync('sh', { input, encoding: 'utf8' })).toBe(`vip-present\t${expected}\n`);
});

test.each([
  ['ExecStart=/opt/haproxy', true],
  ['# RuntimeDirectory=own-lb', true],
  ['RuntimeDirectory=other own-lb', false],
  ['ExecStartPre=/bin/mkdir -p /run/own-lb', false],
])("with %s in HAProxy's unit, a boot loses the folder of its socket: %s", (unit, isLost) => {
  const input = `${FUNCTIONS}
    ss() { echo 'u_str LISTEN 0 10 /run/own-lb/ctl.sock.7.tmp 1 * 0 users:(("haproxy",pid=8,fd=5))'; }
    systemctl() { echo '${unit}'; }
    socket_folders haproxy`;
  const facts = execFileSync('sh', { input, encoding: 'utf8' });
  expect(facts).toBe(isLost ? 'socket-folder\thaproxy\t/run/own-lb\n' : '');
});

test('a pod resolves its server with its own names, although its kubeconfig is read on the host', () => {
  const input = `${FUNCTIONS}
    name=kube-scheduler root=$(mktemp -d) file=$(mktemp) && mkdir "$root/etc"
    echo '192.0.2.11 localhost' > "$root/etc/hosts"; echo 'server: https://localhost:6443' > "$file"
    server_in "$file" "$file"; rm -r "$root" "$file"`;
  expect(execFileSync('sh', { input, encoding: 'utf8' })).toMatch(/:6443\t192\.0\.2\.11\n$/);
});

test.each([
  ['modules-load.d/k8s.conf', ' ip_vs \\n', true],
  ['modules', 'ip-vs conn_tab_bits=12', true],
  ['systemd/system/k3s.service', 'ExecStartPre=-/sbin/modprobe -a overlay ip_vs', true],
  ['sysconfig/modules/ipvs.modules', 'modprobe -- ip_vs', true],
  ['modules-load.d/k8s.conf', 'ip_vs_rr\\n# ip_vs', false],
  ['rc.local', '# modprobe ip_vs', false],
])('%s with "%s" keeps the module that an installer has loaded: %s', (file, text, isKept) => {
  const input = `etc=$(mktemp -d); trap 'rm -r $etc' EXIT
${FUNCTIONS.replaceAll(/\/(etc|usr\/lib)\//g, '$etc/')}
mkdir -p $etc/holdfast "$(dirname $etc/${file})"; echo ip_vs > $etc/holdfast/loaded-modules; printf '${text}' > $etc/${file}; modules`;
  expect(/^loaded\sip_vs$/m.test(execFileSync('sh', { input, encoding: 'utf8' }))).toBe(!isKept);
});
