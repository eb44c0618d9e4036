import { expect, test } from 'vitest';
import { treeOf } from '../../../test/support/source-tree.ts';
import { toText, UNKNOWN } from './ruby/values.ts';
import { readVagrantfile, type Vagrantfile } from './vagrantfile.ts';

const SETTINGS = 'net: 10.0.0\nnodes:\n  - { name: cp1, last: 11 }\n  - { name: cp2, last: 12 }\n';

function read(body: string, before = ''): Vagrantfile {
  const Vagrantfile = `${before}\nVagrant.configure("2") do |config|\n${body}\nend\n`;
  return readVagrantfile(treeOf({ Vagrantfile, 'settings.yaml': SETTINGS }), 'Vagrantfile');
}

function machinesOf({ machines }: Vagrantfile): string[] {
  return machines.map(({ name, addresses }) =>
    [name, ...addresses]
      .map(toText)
      .map((text) => (text === UNKNOWN ? '?' : text))
      .join(' '),
  );
}

const define = (name: string, ip: string): string =>
  `config.vm.define ${name} do |node|\n  node.vm.network "private_network", ip: ${ip}\nend`;

test.each([
  ['a range', 'N = 2', `(1..N).each do |i|\n${define('"cp#{i}"', '"10.0.0.#{10 + i}"')}\nend`],
  ['upto', '$n = 2', `1.upto($n)do |i|\n${define('"cp" + i.to_s', `"10.0.0.%d" % (10 + i)`)}\nend`],
  ['times', '', `2.times { |i|\n${define('format("cp%d", i + 1)', '"10.0.0.1#{i+1}"')}\n}`],
  ['words', '', `%w[cp1 cp2].each_with_index do |name, at|\n${define('name', '"10.0.0.#{11 + at}"')}\nend`],
  [
    'a list of hashes',
    `hosts = [\n  { :name => "cp1", :ip => '10.0.0.11' }, # first\n  {\n    name: :cp2,\n    "ip": "10.0.0.12",\n  },\n]`,
    `hosts.each do |one|\n${define('one[:name]', 'one[:ip]')}\nend`,
  ],
  [
    'a hash',
    'HOSTS = { "cp1" => { ip: 11 }, "cp2" => { ip: 12 } }.freeze',
    `HOSTS.each_with_index do |(name, one), _|\n${define('name', '"10.0.0.#{one[:ip]}"')}\nend`,
  ],
  [
    'a settings file',
    `require "yaml"\nset = YAML.load_file(File.join(File.dirname(__FILE__), 'settings.yaml'))`,
    `set["nodes"].each do |one|\n${define('one["name"]', '"#{set["net"]}.#{one["last"]}"')}\nend`,
  ],
  [
    'defaults of the environment',
    `N = (ENV['UNSET_COUNT'] || 2).to_i\nNET = ENV.fetch("UNSET_NET", "10.0.0.")`,
    `(1...N + 1).each do |i|\n${define('"cp#{i}"', 'NET + "1#{i}"')}\nend`,
  ],
  [
    'methods',
    `def address(last, net = "10.0.0")\n  return "#{net}.#{last}"\nend\ndef machine config, i\n${define('"cp#{i}"', 'address(10 + i)')}\nend`,
    'machine(config, 1)\nmachine config, 2',
  ],
  [
    'a proc',
    'module OS\n  def OS.mac?\n    true\n  end\nend',
    `add = proc do |i|\n${define('"cp#{i}"', '"10.0.0.1#{i}"')}\nend\nadd.call(1)\nadd.call 2`,
  ],
  [
    'conditions',
    '=begin\nconfig.vm.define "no"\n=end',
    `(0..5).each do |i|\nnext if i == 0\nbreak unless i <= 2\nname = case i\nwhen 1 then "cp1"\nelse "cp2"\nend\nif i > 1 && true\nlast = 12\nelsif i == 1\nlast = i.zero? ? 0 : 11\nend\n${define('name', '"10.0.0.#{last}"')}\nend`,
  ],
  [
    'providers, plugins and scripts',
    `SCRIPT = <<-'END'\n  echo "#{ unclosed\n  END\nputs "old" if RUBY_VERSION =~ /^1\\./`,
    `if Vagrant.has_plugin?("x")\n  config.x.enabled = false\nend\nconfig.vm.provider(:virtualbox) { |v| v.customize ["modifyvm", :id] }\n${define(':cp1', '"10.0.0.11"')}\n${define('"cp2", primary: true', '"10.0.0.12"')}`,
  ],
])('reads machines that come from %s', (_, before, body) => {
  const file = read(body, before);
  expect(file.gaps).toEqual({ hosts: [], provision: [] });
  expect(machinesOf(file)).toEqual(['cp1 10.0.0.11', 'cp2 10.0.0.12']);
});

test('the blocks of a for loop all see its last value, as in Vagrant', () => {
  const file = read(`for i in 1..2 do\n${define('"cp#{i}"', '"10.0.0.1#{i}"')}\nend`);
  expect(machinesOf(file)).toEqual(['cp1 10.0.0.12', 'cp2 10.0.0.12']);
});

test.each([
  ['a command', 'ip = `hostname -i`'],
  ['a library', 'ip = IPAddr.new("10.0.0.1").succ.to_s'],
  ['a file outside', 'ip = File.read("/etc/hostname")'],
  ['an unknown condition', 'ip = "10.0.0.1"\nip = "10.0.0.2" if rand > 0.5'],
  ['an unknown change', 'ip = "10.0.0.1"\nip.succ!'],
  ['an unknown return', 'def pick\nreturn "10.0.0.1" if rand > 0.5\n"10.0.0.2"\nend\nip = pick'],
])('an address from %s is unknown', (_, before) => {
  expect(machinesOf(read(define('"cp"', 'ip'), before))).toEqual(['cp ?']);
});

test.each([
  ['an unknown count', '(1..`nproc`.to_i).each { |i| config.vm.define "cp#{i}" }', /Vagrantfile:3/],
  ['a while loop', 'while more\n  config.vm.define "cp"\nend', /Vagrantfile:4/],
  [
    'a method under an unknown condition',
    'def add(c)\n c.vm.define "cp"\nend\nadd(config) if rand > 1',
    /:4/,
  ],
  [
    'a list that may have grown',
    'all = []\nall << "cp" if rand > 1\nall.each { |n| config.vm.define n }',
    /:5/,
  ],
  ['another file', 'load "machines.rb"', /Vagrantfile:3/],
  ['a required file', 'require "./local.rb"', /Vagrantfile:3/],
  ['a helper from elsewhere', 'Helpers.machines(config)', /Vagrantfile:3/],
  ['other syntax, after a heredoc', 'a = <<X\n1\nX\nb = ->(c) { c }', /cannot follow Vagrantfile:6/],
  ['endless recursion', 'def again\n again\nend\nagain', /too many steps/],
  ['huge loops', '9999.times { 9999.times { 1 } }', /too many steps/],
  ['deep nesting', '['.repeat(50_000), /cannot follow/],
])('%s is named as a gap', (_, body, gap) => {
  expect(read(body).gaps.hosts).toEqual([expect.stringMatching(gap)]);
});

test('heredocs keep their text', () => {
  const { machines } = read(
    'config.vm.define "cp"\nconfig.vm.provision "shell", inline: <<~SH, args: [N]\n  echo #{N} \\$1\n    a\\\n  b\nSH',
    'N = 2',
  );
  expect([...(machines[0]?.provisioners[0]?.options ?? [])]).toEqual([
    ['inline', 'echo 2 $1\n  ab\n'],
    ['args', [2]],
  ]);
});
