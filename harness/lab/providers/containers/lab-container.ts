// Starts a container of a lab. This module is loaded on demand, because importing testcontainers takes half a second.
import type { ContainerCreateOptions } from 'dockerode';
import { GenericContainer, type WaitStrategy } from 'testcontainers';
import { BOOT_TIMEOUT_MS } from './container-power.ts';

/**
 * This subclass sets the options for which testcontainers has no methods: a fixed address, the cgroup namespace, devices and capabilities.
 */
class LabContainer extends GenericContainer {
  constructor(
    { Image = '', HostConfig = {}, ...options }: ContainerCreateOptions,
    ready: () => Promise<unknown>,
  ) {
    super(Image);
    // Automatic cleanup needs the Ryuk image, which is not available everywhere. Labels are used instead.
    this.withAutoCleanup(false)
      .withNetworkMode(HostConfig.NetworkMode ?? 'bridge')
      .withWaitStrategy(waitStrategyFor(ready));
    Object.assign(this.createOpts, options);
    Object.assign(this.hostConfig, HostConfig);
  }
}

/** @param ready resolves when the host is up */
export async function startLabContainer(
  options: ContainerCreateOptions,
  ready: () => Promise<unknown>,
): Promise<void> {
  await new LabContainer(options, ready).start();
}

function waitStrategyFor(ready: () => Promise<unknown>): WaitStrategy {
  const strategy: WaitStrategy = {
    waitUntilReady: async () => {
      await ready();
    },
    withStartupTimeout: () => strategy,
    isStartupTimeoutSet: () => true,
    getStartupTimeout: () => BOOT_TIMEOUT_MS,
  };
  return strategy;
}
