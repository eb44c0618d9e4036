// All reporters. To add one, write its file and add it to the list below.
import { reportHtml } from './html/page.ts';
import { renderJunitXml } from './junit.ts';
import { renderReportMarkdown, renderToleranceMarkdown } from './markdown.ts';
import { renderMermaidDiagrams } from './mermaid.ts';
import { renderPrometheusMetrics } from './prometheus.ts';
import type { Reporter } from '../report.ts';
import { renderDrillRecord } from './drill-record.ts';

export const REPORTERS: readonly Reporter[] = [
  {
    name: 'json',
    summary: 'all results as JSON, for scripts; documented by a JSON Schema',
    file: 'result.json',
    render: ({ result }) => ({ 'result.json': `${JSON.stringify(result, null, 2)}\n` }),
  },
  {
    name: 'junit',
    summary: 'one test case per check, for CI',
    file: 'junit.xml',
    render: (report) => ({ 'junit.xml': renderJunitXml(report) }),
  },
  {
    name: 'markdown',
    summary: 'summary for pull-request comments and CI job pages',
    file: 'report.md',
    render: (report) => ({ 'report.md': renderReportMarkdown(report) }),
  },
  {
    name: 'tolerance',
    summary: 'impact of each fault on each capability, beside what the design promises',
    file: 'tolerance.md',
    render: (report) => ({ 'tolerance.md': renderToleranceMarkdown(report) }),
  },
  {
    name: 'drill',
    summary: 'record of each drill for an auditor: date, what was destroyed, time to recover, data lost',
    file: 'drill.md',
    render: renderDrillRecord,
  },
  {
    name: 'mermaid',
    summary: 'Mermaid diagrams: topology, run schedule, and events of each scenario',
    file: 'diagrams/',
    render: renderMermaidDiagrams,
  },
  {
    name: 'prometheus',
    summary: 'metrics for the textfile collector of the Prometheus node exporter',
    file: 'metrics.prom',
    render: (report) => ({ 'metrics.prom': renderPrometheusMetrics(report) }),
  },
  // The HTML reporter must run last, because its page links to the files of the other reporters.
  {
    name: 'html',
    summary: 'self-contained page with a summary and a timeline of each scenario',
    file: 'report.html',
    render: (report, assets, files) => ({ 'report.html': reportHtml(report, assets, files) }),
  },
];
