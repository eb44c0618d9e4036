// npm run bench:init
// Compares holdfast init, with its image cached, with the real program's own time in the same image.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { prepareReaderImage, withDockerEngine } from '../harness/run/labs/prepare-images.ts';
import { silentProgress } from '../harness/util/progress.ts';
import { ROOT } from './checkouts.ts';

const ROUNDS = 5;
const VAGRANTFILE = `Vagrant.configure("2") do |config|
  (1..30).each do |i|
    config.vm.define "cp#{i}" do |m|
      m.vm.network "private_network", ip: "10.1.0.#{10 + i}"
      m.vm.provision "shell", inline: "kubeadm init"
    end
  end
end`;

function medianSeconds(work: () => number): number {
  return (
    Array.from({ length: ROUNDS }, work).sort((one, other) => one - other)[Math.floor(ROUNDS / 2)] ?? NaN
  );
}

function compare(name: string, folder: string, image: string, program: string): void {
  const script = `cp -r /given ~/copy; cd ~/copy; TIMEFORMAT=%R; { time sh -c '${program}' > /dev/null 2>&1; } 2>&1`;
  const inImage = [
    'run',
    '--rm',
    '--network',
    'none',
    '--volume',
    `${folder}:/given:ro`,
    image,
    'bash',
    '-ec',
    script,
  ];
  const own = medianSeconds(() => Number(execFileSync('docker', inImage, { encoding: 'utf8' })));
  const whole = medianSeconds(() => {
    rmSync(join(folder, 'lab.yaml'), { force: true });
    const startedMs = performance.now();
    execFileSync('node', [join(ROOT, 'bin/holdfast.mjs'), 'init'], { cwd: folder, stdio: 'ignore' });
    return (performance.now() - startedMs) / 1000;
  });
  console.log(
    `${name}: init ${whole.toFixed(1)} s, the program ${own.toFixed(1)} s; ${(whole / (1.5 * own + 2)).toFixed(2)} of 1.5 times that plus 2 s`,
  );
}

const folder = mkdtempSync(join(tmpdir(), 'holdfast-init-'));
await withDockerEngine(async () => {
  const { image } = await prepareReaderImage((_, work) => work(silentProgress), new AbortController().signal);
  cpSync(join(ROOT, 'examples/ansible'), join(folder, 'ansible'), { recursive: true });
  compare('examples/ansible', join(folder, 'ansible'), image, 'ansible-inventory --list');
  mkdirSync(join(folder, 'vagrant'));
  writeFileSync(join(folder, 'vagrant/Vagrantfile'), VAGRANTFILE);
  compare(
    '30 machines of Vagrant',
    join(folder, 'vagrant'),
    image,
    'vagrant validate --ignore-provider || true',
  );
}).finally(() => rmSync(folder, { recursive: true }));
