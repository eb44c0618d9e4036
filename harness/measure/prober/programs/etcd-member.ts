// Probes an etcd member: its health, and its view of leader and term.
import type { SeriesProgram, SeriesSetting } from '../series.ts';
import { onOneConnection } from '../transport/connections.ts';
import { msSince, type RequestTarget } from '../transport/exchange.ts';
import { requestTo, targetOf } from '../transport/target.ts';
import { type Account, byGrpc, type EtcdQuestions } from './etcd-grpc.ts';

const ACCOUNT_INTERVAL_MS = 1000;

/**
 * Each sample requests the member's health check, which requires quorum. The status, which a member returns even without a
 * leader, is requested about once a second and output when it has changed.
 */
export function etcdMemberProgram(setting: SeriesSetting): SeriesProgram {
  const { definition, say } = setting;
  const { askHealth, askAccount } = definition.httpVersion === '2' ? byGrpc(setting) : byHttp(setting);
  let last: string | undefined;
  let askedNs: bigint | undefined;

  const account = async (): Promise<void> => {
    askedNs = process.hrtime.bigint();
    const next = await askAccount(askedNs);
    const text = JSON.stringify(next);
    if (!next || text === last) return;
    last = text;
    say({ type: 'etcd.member', host: definition.host ?? definition.name, ...next });
  };

  return {
    take: ({ startNs }) => {
      if (askedNs === undefined || msSince(askedNs) >= ACCOUNT_INTERVAL_MS) void account();
      return askHealth(startNs);
    },
    warmUp: () => Promise.all([askHealth(process.hrtime.bigint()), account()]),
  };
}

function byHttp(setting: SeriesSetting): EtcdQuestions {
  const target: RequestTarget = { ...targetOf(setting), keepsBody: true };
  const askHealth = onOneConnection(target);
  const request = requestTo(setting.definition, '/v3/maintenance/status', '{}');
  const askAccount = onOneConnection({ ...target, request });
  return {
    askHealth: async (startNs) => {
      const outcome = await askHealth(startNs);
      const { failure, body = '' } = outcome;
      if (failure !== undefined || /"health": ?"?true"?/.test(body)) return outcome;
      // An unhealthy etcd normally responds with 503, but the body of a 200 can also report it as unhealthy.
      return { ...outcome, failure: 'status', status: 200, detail: body.slice(0, 200) };
    },
    askAccount: async (startNs) => {
      const { failure, body } = await askAccount(startNs);
      return failure === undefined ? accountIn(body ?? '') : undefined;
    },
  };
}

/**
 * Parses the status response of etcd's gRPC gateway (etcdserverpb.StatusResponse). The gateway writes 64-bit numbers as strings. Without a
 * leader, the leader field is "0" or absent. Returns undefined for any other body.
 */
function accountIn(body: string): Account | undefined {
  try {
    const { header, leader, raftTerm } = JSON.parse(body) as StatusResponse;
    const memberId = header?.member_id;
    const term = Number(raftTerm ?? header?.raft_term);
    if (memberId === undefined || !Number.isInteger(term)) return undefined;
    return { memberId, term, ...(leader !== undefined && leader !== '0' && { leaderId: leader }) };
  } catch {
    return undefined;
  }
}

interface StatusResponse {
  readonly header?: { readonly member_id?: string; readonly raft_term?: string };
  readonly leader?: string;
  readonly raftTerm?: string;
}
