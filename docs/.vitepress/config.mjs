// The documentation as a website: npm run docs. README.md is its first page, so that links work there as they do on GitHub.
import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const CHECKOUT = join(import.meta.dirname, '../..');
const REPOSITORY = `https://github.com/${process.env.GITHUB_REPOSITORY ?? 'OWNER/holdfast'}`;

/** Their Markdown files are no pages of the site. */
const SOURCE_FOLDERS = [
  '.github',
  'bench',
  'docs/example',
  'examples',
  'fixtures',
  'harness',
  'reports',
  'test',
  'vagrant',
];

const pages = (folder, titles) =>
  Object.entries(titles).map(([name, text]) => ({ text, link: `/${folder}${name}` }));

export default {
  title: 'holdfast',
  description: 'Chaos and availability tests for Kubernetes control planes',
  base: process.env.DOCS_BASE ?? '/',
  srcDir: '..',
  srcExclude: SOURCE_FOLDERS.map((folder) => `${folder}/**`),
  rewrites: { 'README.md': 'index.md' },
  themeConfig: {
    search: { provider: 'local' },
    socialLinks: [{ icon: 'github', link: REPOSITORY }],
    sidebar: [
      {
        text: 'Tutorial',
        items: [{ text: 'Overview', link: '/' }, ...pages('docs/', { tutorial: 'Tutorial' })],
      },
      {
        text: 'Guides: labs and scenarios',
        items: pages('docs/', {
          lab: 'Work in a lab',
          application: 'Your application in a lab',
          topology: 'Describe a cluster',
          scenarios: 'Run and write scenarios',
          faults: 'Inject a fault',
          provision: 'Run your installer in a lab',
          'your-files': 'Test your own files',
          init: 'Start from your repository',
          copy: 'Copy a cluster into a lab',
          settings: 'Set limits and add probes',
          maintenance: 'Maintenance',
          drills: 'Try your runbook',
          reports: 'Reports',
          release: 'Choose a Kubernetes release',
          images: 'Share host images',
          vagrant: 'Virtual machines and bare hosts',
          'seed-v1.4.5': 'Kubernetes v1.4.5',
          bundle: 'The bundle for v1.4.5',
        }),
      },
      {
        text: 'Guides: your own cluster',
        items: pages('docs/', {
          defects: 'Would my cluster survive?',
          lint: 'Check files',
          findings: 'What to do with a finding',
          without: 'May I take this host down?',
          watch: 'What did that change cost?',
          bystanders: 'Your applications',
          attach: 'Break your own cluster',
          pods: 'Attach without SSH',
        }),
      },
      {
        text: 'Guides: automation',
        items: pages('docs/', {
          ci: 'Run in CI',
          container: 'Run in a container',
          library: 'Use in a program',
        }),
      },
      {
        text: 'Reference',
        items: pages('docs/', {
          cli: 'Command line',
          commands: 'Commands and flags',
          'scenario-reference': 'Scenarios and suites',
          'fault-reference': 'Faults and targets',
          'topology-reference': 'Topology files',
          'settings-reference': 'holdfast.yaml',
          'report-ids': 'Ids in reports',
          rules: 'Rules of lint',
          result: 'result.json',
          compatibility: 'Compatibility',
        }),
      },
      {
        text: 'Background',
        items: [
          ...pages('docs/', {
            measuring: 'Measuring and judging',
            expectations: 'What the design promises',
            'track-record': 'Track record',
            architecture: 'Architecture',
          }),
          ...pages('', { CHANGELOG: 'Changelog', CONTRIBUTING: 'Contributing', SECURITY: 'Security' }),
        ],
      },
    ],
  },
  markdown: {
    anchor: { slugify: slugOfGitHub },
    config: (markdown) => markdown.core.ruler.push('sources', linkSources),
  },
};

/** Links to files that are no pages lead to the repository. */
function linkSources({ tokens, env }) {
  for (const token of tokens.flatMap(({ children }) => children ?? [])) {
    const href = token.attrGet('href');
    if (token.type !== 'link_open' || /^(\w+:|#|\/)/.test(href)) continue;
    const [file, anchor] = href.split(/(?=#)/);
    const path = join(dirname(env.path), file);
    if (isPage(relative(CHECKOUT, path))) continue;
    if (!existsSync(path)) throw new Error(`${env.relativePath} links to ${href}, which does not exist`);
    const kind = statSync(path).isDirectory() ? 'tree' : 'blob';
    token.attrSet('href', `${REPOSITORY}/${kind}/main/${relative(CHECKOUT, path)}${anchor ?? ''}`);
  }
}

function isPage(file) {
  return file.endsWith('.md') && !SOURCE_FOLDERS.some((folder) => file.startsWith(`${folder}/`));
}

function slugOfGitHub(heading) {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');
}
