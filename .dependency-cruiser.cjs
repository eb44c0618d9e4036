// Imports point one way (docs/architecture.md). Each folder lists what it may import of ours; all else is an error.
const DATA = ['record', 'config', 'domain', 'util'];
const JUDGING = ['judge', 'lint', 'model'];
const ACCESS = ['kube', 'hosts', ...DATA];
const CLUSTERS = ['lab', 'cluster', ...ACCESS];
const PARTS = ['measure', 'maintenance', 'faults', ...JUDGING, ...CLUSTERS];
const mayImport = {
  util: [],
  domain: ['util'],
  config: ['domain', 'util'],
  record: ['domain', 'util'],
  model: DATA,
  lint: ['model', ...DATA],
  judge: ['lint', 'model', ...DATA],
  report: [...JUDGING, ...DATA],
  hosts: ['domain', 'util'],
  kube: ['hosts', 'config', 'domain', 'util'],
  faults: ACCESS,
  cluster: ACCESS,
  lab: ['cluster', ...ACCESS],
  maintenance: CLUSTERS,
  measure: CLUSTERS,
  scenario: PARTS,
  run: ['scenario', 'report', ...PARTS],
  advise: ['run', 'scenario', ...PARTS],
};

const oneWay = Object.entries(mayImport).map(([folder, allowed]) => ({
  name: `imports-of-${folder}`,
  severity: 'error',
  from: { path: `^harness/${folder}/`, pathNot: '\\.test\\.ts$' },
  to: { path: '^(harness|test|bench)/', pathNot: `^harness/(${[folder, ...allowed].join('|')})/` },
}));

// Inside judge/, each folder imports only those before it.
const JUDGE_LAYERS = ['result', 'timeline', 'promise', 'verdict', 'account', 'assembly'];
const judgeLayers = JUDGE_LAYERS.map((layer, index) => ({
  name: `imports-of-judge-${layer}`,
  severity: 'error',
  from: { path: `^harness/judge/${layer}/`, pathNot: '\\.test\\.ts$' },
  to: { path: '^harness/judge/', pathNot: `^harness/judge/(${JUDGE_LAYERS.slice(0, index + 1).join('|')})/` },
}));

// What judges and renders must give the same answer for the same record, whenever and wherever it runs.
const pure = [...JUDGING, 'report/reporters'].map((folder) => ({
  name: `${folder.replace('/', '-')}-is-pure`,
  severity: 'error',
  from: { path: `^harness/${folder}/`, pathNot: '\\.test\\.ts$' },
  to: { dependencyTypes: ['core'], pathNot: 'perf_hooks' },
}));

const ours = '^(harness|scenarios)/';

module.exports = {
  forbidden: [
    ...oneWay,
    ...judgeLayers,
    ...pure,
    {
      // Everything else uses the library under the command (harness/run).
      name: 'only-the-command-imports-the-command-line',
      severity: 'error',
      from: { pathNot: '^(harness/cli|bin)/' },
      to: { path: '^harness/cli/' },
    },
    {
      name: 'scenarios-import-only-the-index',
      severity: 'error',
      from: { path: '^scenarios/' },
      to: { path: '^harness/', pathNot: '^harness/(index|scenario-helpers)\\.ts$' },
    },
    {
      // Reports word what the judge has decided. Only timelines and the live view read the record.
      name: 'reports-do-not-judge',
      severity: 'error',
      from: {
        path: '^harness/report/',
        pathNot: '\\.test\\.ts$|/(chart/|story\\.ts|unexplained-failure\\.ts)',
      },
      to: { path: '^harness/judge/(timeline/(scenario-view|phases)|promise/)' },
    },
    { name: 'no-cycles', severity: 'error', from: { path: ours }, to: { circular: true } },
    { name: 'no-missing-modules', severity: 'error', from: { path: ours }, to: { couldNotResolve: true } },
    {
      name: 'no-test-packages-in-the-harness',
      severity: 'error',
      from: { path: '^harness/', pathNot: '\\.test\\.ts$' },
      to: { path: 'node_modules/(vitest|fast-check|playwright-core|tsx)/' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsConfig: { fileName: 'tsconfig.json' },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'types', 'node', 'default'],
    },
  },
};
