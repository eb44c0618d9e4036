// A proxy behind the VIP avoids a failing apiserver, but only for new connections. The proxy of k0s never closes open connections, and
// HAProxy closes them only with on-marked-down shutdown-sessions.
import { CAPABILITIES_THROUGH_VIP } from '../../../../record/capabilities.ts';
import type { Sample } from '../../../../record/events.ts';
import { injectedFaults, probeSeriesOf } from '../../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  apiClientSamples,
  hasViolationDuring,
  targetsHost,
  injectionStep,
  outageSpan,
} from '../cause.ts';

export const connectionOutlastsCheck: Cause = {
  name: 'connection-outlasts-check',
  title: 'An open connection stays with an apiserver that fails',
  explanation:
    'The proxy behind the VIP sends new connections to other apiservers, but leaves open ones as they are. kubelets and controllers keep one connection, so they get errors for as long as that apiserver runs without serving.',
  setting: 'health checks of the balancer',
  explains: API_DEPENDENT_SUBJECTS,
  prove(record, result) {
    if (!record.run.topology.cluster.balancer) return undefined;
    const reusedSeries = probeSeriesOf(record).filter(
      ({ definition: { connection, capability } }) =>
        connection === 'reused' && CAPABILITIES_THROUGH_VIP.has(capability),
    );
    const proofs = injectedFaults(record).flatMap((fault) =>
      result.outages.flatMap((outage) => {
        const samples =
          reusedSeries.find(({ definition }) => definition.name === outage.probe)?.samples ?? [];
        const { fromMs } = outageSpan(outage);
        const toMs = fault.healed?.atMs ?? Infinity;
        const during = (all: readonly Sample[]): readonly Sample[] =>
          all.filter(({ atMs }) => atMs >= fromMs && atMs < toMs);
        const answers = during(samples).filter(({ answeredBy }) => answeredBy !== undefined);
        const last = answers.at(-1);
        const host = last?.answeredBy;
        if (!last || last.ok || host === undefined || !targetsHost(fault, host)) return [];
        const newConnectionSamples = during(apiClientSamples(record));
        // From this sample on, the proxy sends new connections only to other apiservers.
        const other =
          newConnectionSamples[
            newConnectionSamples.findLastIndex(({ ok, answeredBy }) => !ok || answeredBy === host) + 1
          ];
        const isStuck =
          fromMs >= fault.injected.fromMs && answers.every(({ answeredBy }) => answeredBy === host);
        if (!isStuck || !other || other.atMs > last.atMs || !hasViolationDuring(result, outageSpan(outage)))
          return [];
        const steps = [
          injectionStep(fault),
          { atMs: other.atMs, text: 'new connections reach other apiservers' },
          { atMs: last.atMs, text: `${outage.probe} is still connected to ${host}, and gets errors` },
        ];
        return [{ steps, effectMs: last.atMs - other.atMs, untilMs: toMs }];
      }),
    );
    const [longest] = proofs.toSorted((one, other) => other.effectMs - one.effectMs);
    const remedy =
      'Let the proxy close the connections to an apiserver that fails its check (HAProxy: on-marked-down shutdown-sessions). If it has no such setting, as that of k0s, use a load balancer that has.';
    return longest && { ...longest, remedy };
  },
};
