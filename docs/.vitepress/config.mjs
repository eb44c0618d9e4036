// The documentation as a website: npm run docs. README.md is its first page, so that links work there as they do on GitHub.
import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const CHECKOUT = join(import.meta.dirname, '../..');
const REPOSITORY = `https://github.com/${process.env.GITHUB_REPOSITORY ?? 'OWNER/holdfast'}`;

/** Their Markdown files are no pages of the site. */
const SOURCE_FOLDERS = ['.github', 'bench', 'examples', 'fixtures', 'harness', 'reports', 'test', 'vagrant'];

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
        text: 'Start',
        items: [
          { text: 'Overview', link: '/' },
          ...pages('docs/', { tutorial: 'Tutorial', compatibility: 'Requirements' }),
        ],
      },
      {
        text: 'Your repository',
        items: pages('docs/', {
          ci: 'Test it in CI',
          provision: 'Your installer in a lab',
          'your-files': 'Your own files',
        }),
      },
      {
        text: 'Labs',
        items: pages('docs/', {
          lab: 'Work in a lab',
          topology: 'Describe a cluster',
          release: 'Releases and images',
          vagrant: 'Vagrant and bare hosts',
          'seed-v1.4.5': 'Kubernetes v1.4.5',
        }),
      },
      {
        text: 'Scenarios',
        items: pages('docs/', {
          scenarios: 'Run and write scenarios',
          faults: 'Inject a fault',
          drills: 'Try your runbook',
          apply: 'What applying a change costs',
          maintenance: 'Measure maintenance',
        }),
      },
      {
        text: 'Your application',
        items: pages('docs/', { application: 'Install it in a lab', library: 'vitest and the library' }),
      },
      {
        text: 'Your cluster',
        items: pages('docs/', {
          lint: 'Check it',
          without: 'Take a host down',
          watch: 'Watch a change',
          attach: 'Break it',
        }),
      },
      {
        text: 'Results',
        items: pages('docs/', {
          reports: 'Read a result',
          settings: 'Limits, accepting and the trend',
          findings: 'Problems of common designs',
        }),
      },
      {
        text: 'Reference',
        items: [
          ...pages('docs/', {
            cli: 'Command line',
            'fault-reference': 'Faults and targets',
            'topology-reference': 'Topology keys',
            result: 'result.json',
            measuring: 'How holdfast judges',
            'track-record': 'Figures',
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
