// Probes an etcd member: its health, and its view of leader and term.
import type { SeriesProgram, SeriesProgramInputs } from '../series.ts';
import { persistentConnectionSender } from '../transport/connections.ts';
import { msSince, type RequestTarget } from '../transport/exchange.ts';
import { formatHttpRequest, requestTargetOf } from '../transport/target.ts';
import { type EtcdMemberRaftStatus, createGrpcEtcdClient, type EtcdProbeClient } from './etcd-grpc.ts';

const MIN_STATUS_INTERVAL_MS = 1000;

/**
 * Each sample requests the member's health check, which requires quorum. The status, which a member returns even without a
 * leader, is requested about once a second and output when it has changed.
 */
export function etcdMemberProgram(setting: SeriesProgramInputs): SeriesProgram {
  const { definition, say } = setting;
  const { checkHealth: askHealth, readRaftStatus: askAccount } =
    definition.httpVersion === '2' ? createGrpcEtcdClient(setting) : createHttpEtcdClient(setting);
  let last: string | undefined;
  let askedNs: bigint | undefined;

  const reportStatusChange = async (): Promise<void> => {
    askedNs = process.hrtime.bigint();
    const next = await askAccount(askedNs);
    const text = JSON.stringify(next);
    if (!next || text === last) return;
    last = text;
    say({ type: 'etcd.member', host: definition.host ?? definition.name, ...next });
  };

  return {
    take: ({ startNs }) => {
      if (askedNs === undefined || msSince(askedNs) >= MIN_STATUS_INTERVAL_MS) void reportStatusChange();
      return askHealth(startNs);
    },
    warmUp: () => Promise.all([askHealth(process.hrtime.bigint()), reportStatusChange()]),
  };
}

function createHttpEtcdClient(setting: SeriesProgramInputs): EtcdProbeClient {
  const target: RequestTarget = { ...requestTargetOf(setting), keepsBody: true };
  const askHealth = persistentConnectionSender(target);
  const request = formatHttpRequest(setting.definition, '/v3/maintenance/status', '{}');
  const askAccount = persistentConnectionSender({ ...target, request });
  return {
    checkHealth: async (startNs) => {
      const outcome = await askHealth(startNs);
      const { failure, body = '' } = outcome;
      if (failure !== undefined || /"health": ?"?true"?/.test(body)) return outcome;
      // An unhealthy etcd normally responds with 503, but the body of a 200 can also report it as unhealthy.
      return { ...outcome, failure: 'status', status: 200, detail: body.slice(0, 200) };
    },
    readRaftStatus: async (startNs) => {
      const { failure, body } = await askAccount(startNs);
      return failure === undefined ? parseEtcdStatus(body ?? '') : undefined;
    },
  };
}

/**
 * Parses the status response of etcd's gRPC gateway (etcdserverpb.StatusResponse). The gateway writes 64-bit numbers as strings. Without a
 * leader, the leader field is "0" or absent. Returns undefined for any other body.
 */
function parseEtcdStatus(body: string): EtcdMemberRaftStatus | undefined {
  try {
    const { header, leader, raftTerm } = JSON.parse(body) as EtcdGatewayStatusResponse;
    const memberId = header?.member_id;
    const term = Number(raftTerm ?? header?.raft_term);
    if (memberId === undefined || !Number.isInteger(term)) return undefined;
    return { memberId, term, ...(leader !== undefined && leader !== '0' && { leaderId: leader }) };
  } catch {
    return undefined;
  }
}

interface EtcdGatewayStatusResponse {
  readonly header?: { readonly member_id?: string; readonly raft_term?: string };
  readonly leader?: string;
  readonly raftTerm?: string;
}
