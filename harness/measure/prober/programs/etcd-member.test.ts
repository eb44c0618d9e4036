// Scripted responses of etcd 3.4.
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ProberEvent } from '../../probes/protocol.ts';
import type { ProbeReading, SeriesProgram } from '../series.ts';
import { parseTlsMaterial } from '../transport/tls-material.ts';
import { createSeriesPrograms } from './index.ts';

const MEMBER = '5917243233723080995';
const OTHER = '13739691515156219947';

describe('an etcd member', () => {
  it('is healthy as long as it reports that', async () => {
    const { take, member } = await started();
    expect(await take()).not.toHaveProperty('failure');
    member.health = [503, '{"health":"false"}'];
    expect(await take()).toMatchObject({ failure: 'status', status: 503 });
    member.health = [200, '{"health":"false"}'];
    expect(await take()).toMatchObject({ failure: 'status', status: 200, detail: '{"health":"false"}' });
    member.health = [200, '{"health":"true"}'];
    expect((await take()).failure).toBeUndefined();
  });

  it('reports its leader and term at first and after changes', async () => {
    const { take, member, seen, program } = await started();
    await program.warmUp?.();
    const account = { type: 'etcd.member', host: 'e1', memberId: MEMBER, leaderId: OTHER, term: 2 };
    expect(seen).toEqual([account]);
    await take();
    member.status = statusOf(OTHER, 3);
    await program.warmUp?.();
    expect(seen).toEqual([account, { ...account, term: 3 }]);
    await program.warmUp?.();
    expect(seen).toHaveLength(2);
    expect(member.asked).toEqual(new Set(['{}']));
  });

  it.each(['0', undefined])('without a leader (%s) reports none', async (leader) => {
    const { member, seen, program } = await started();
    await program.warmUp?.();
    member.status = statusOf(leader, 4);
    await program.warmUp?.();
    expect(seen.at(-1)).toEqual({ type: 'etcd.member', host: 'e1', memberId: MEMBER, term: 4 });
  });

  it('without a valid status reports nothing', async () => {
    const { member, seen, program, take } = await started();
    for (const status of ['404 page not found', '{"header":{}}', '{"raftTerm":"2"}', 'null', '{']) {
      member.status = status;
      await program.warmUp?.();
    }
    expect(seen).toEqual([]);
    expect((await take()).failure).toBeUndefined();
  });

  it('receives a status request about once a second, independent of the interval', async () => {
    const { member, take } = await started();
    for (let tick = 0; tick < 20; tick += 1) await take();
    expect(member.accounts).toBe(1);
  });
});

interface Member {
  health: readonly [number, string];
  status: string;
  accounts: number;
  readonly asked: Set<string>;
}

async function started(): Promise<{
  member: Member;
  seen: ProberEvent[];
  program: SeriesProgram;
  take: () => Promise<ProbeReading>;
}> {
  const member: Member = {
    health: [200, '{"health":"true"}'],
    status: statusOf(OTHER, 2),
    accounts: 0,
    asked: new Set(),
  };
  const server = await serve(member);
  const seen: ProberEvent[] = [];
  const definition = {
    name: 'etcd-e1',
    kind: 'http',
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/health`,
    connection: 'reused',
    intervalMs: 500,
    timeoutMs: 1000,
    capability: 'etcd',
    host: 'e1',
  } as const;
  const config = { probes: [definition], maxDurationMs: 10_000 };
  const say = (one: ProberEvent): void => void seen.push(one);
  const [program] = createSeriesPrograms([{ definition, config, tls: parseTlsMaterial(config), say }]);
  if (!program) throw new Error('no program');
  const take = (): Promise<ProbeReading> =>
    program.take({ startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 }) as Promise<ProbeReading>;
  return { member, seen, program, take };
}

async function serve(member: Member): Promise<Server> {
  const server = createServer((request, response) => {
    if (request.url === '/health') {
      const [status, body] = member.health;
      response.writeHead(status).end(body);
      return;
    }
    member.accounts += 1;
    void text(request).then((body) => {
      member.asked.add(body);
      response.end(member.status);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return server;
}

/** In the format of the gRPC gateway. */
function statusOf(leader: string | undefined, term: number): string {
  const header = {
    cluster_id: '7824519846171090418',
    member_id: MEMBER,
    revision: '2117',
    raft_term: `${term}`,
  };
  return JSON.stringify({ header, version: '3.4.23', dbSize: '3334144', leader, raftTerm: `${term}` });
}
