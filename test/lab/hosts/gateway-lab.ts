// The real gateway of a small lab, between this machine's programs and the stand-in for the internet. The programs run in the lab's network.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeEach, vi } from 'vitest';
import type { TestbedDescriptor } from '../../../harness/domain/description.ts';
import { ANY_EXIT_CODE } from '../../../harness/hosts/host.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import {
  describeDownloadProblems,
  type DownloadRecord,
  readDownloads,
} from '../../../harness/lab/gateway/record.ts';
import { ensureGateway } from '../../../harness/lab/gateway/start.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import { containerName } from '../../../harness/lab/providers/containers/labels.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { TWO_HOSTS } from '../../support/hosts/two-hosts.ts';
import { Internet } from '../../support/internet/internet.ts';
import { testImages } from './test-images.ts';

/** The lab lists this site. */
export const SITE = 'mirror.example.test';
/** $1 is the home folder, and $2 the script. */
const CLIENT_SCRIPT = `mount --bind "$1/resolv.conf" /etc/resolv.conf
mount --bind "$1/authority.crt" /etc/ssl/certs/ca-certificates.crt
exec env -i PATH="$PATH" HOME="$1" LANG=C.UTF-8 bash -ec "cd; $2"`;

export class GatewayLab {
  readonly internet: Internet;
  readonly provider: ContainersProvider;
  readonly descriptor: TestbedDescriptor;
  readonly #observerPid: number;
  #home = '';
  #earlierRecords = 0;

  private constructor(
    internet: Internet,
    provider: ContainersProvider,
    descriptor: TestbedDescriptor,
    observerPid: number,
  ) {
    this.internet = internet;
    this.provider = provider;
    this.descriptor = descriptor;
    this.#observerPid = observerPid;
  }

  /** Each test of the calling file begins with a new gateway, an empty cache and an empty home folder. */
  static async forTests(instance: number): Promise<GatewayLab> {
    const internet = await Internet.start(mkdtempSync(join(tmpdir(), 'holdfast-gateway-')));
    const docker = new Docker();
    const provider = new ContainersProvider({ docker, images: await testImages() });
    const runId = `test-${randomUUID().slice(0, 8)}`;
    afterAll(async () => {
      vi.unstubAllEnvs();
      await Promise.all([provider.destroy(runId), internet.close()]);
      rmSync(internet.folder, { recursive: true });
    });
    const topology = { ...TWO_HOSTS, hosts: TWO_HOSTS.hosts.slice(0, 1), downloads: [SITE] };
    const { descriptor } = await provider.provision({ topology, runId, instance, progress: silentProgress });
    const { State } = await docker.getContainer(containerName(runId, topology.observer.name)).inspect();
    const lab = new GatewayLab(internet, provider, descriptor, State.Pid);
    beforeEach(() => lab.#reset());
    return lab;
  }

  /** Starts both processes again, as a later lab with the same cache would. The variables are those of the key `with`. */
  async restart(variables: Readonly<Record<string, string>> = {}): Promise<void> {
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    const runbook = {
      folder: this.#home,
      commands: [{ variables: ['UNSET', ...Object.keys(variables)], paths: [] }],
    };
    const gateway = await ensureGateway(
      this.descriptor,
      this.provider,
      new AbortController().signal,
      runbook,
    );
    writeFileSync(this.pathOf('resolv.conf'), `nameserver ${gateway.address}\n`);
    writeFileSync(this.pathOf('authority.crt'), gateway.authority);
    this.#earlierRecords = readDownloads(this.descriptor.runId).length;
  }

  readonly attempt = (script: string): ReturnType<typeof runLocal> => {
    const inLab = ['nsenter', `--net=/proc/${this.#observerPid}/ns/net`, 'unshare', '--mount'];
    return runLocal([...inLab, 'sh', '-ec', CLIENT_SCRIPT, 'sh', this.#home, script], {
      acceptExitCodes: ANY_EXIT_CODE,
      timeoutMs: 120_000,
    });
  };

  /** Returns the output of a script that must succeed. */
  readonly run = async (script: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await this.attempt(script);
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}: ${stdout}${stderr}`);
    return stdout;
  };

  /** @param address a path on the listed site, or a site with its path */
  readonly answer = (
    address: string,
    handler: (response: ServerResponse, request: IncomingMessage) => unknown,
  ): void => {
    this.internet.handlers.set(
      address.replace(/^\//, `${SITE}/`),
      (request, response) => void handler(response, request),
    );
  };

  /** Returns the records since the gateway started. */
  readonly records = (): readonly DownloadRecord[] =>
    readDownloads(this.descriptor.runId).slice(this.#earlierRecords);

  readonly problems = (): readonly string[] => describeDownloadProblems(this.records());

  pathOf(name: string): string {
    return join(this.#home, name);
  }

  async #reset(): Promise<void> {
    const { internet } = this;
    this.#home = mkdtempSync(join(internet.folder, 'home-'));
    internet.isAway = false;
    internet.requests.length = 0;
    internet.handlers.clear();
    vi.unstubAllEnvs();
    const env = { ...internet.env, NO_PROXY: 'none', HOLDFAST_DOWNLOAD_CACHE: this.pathOf('cache') };
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    await this.restart();
  }
}
