// The documentation as a website: npm run docs. README.md is its first page, so that links work there as they do on GitHub.
import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const CHECKOUT = join(import.meta.dirname, '../..');
const REPOSITORY = `https://github.com/${process.env.GITHUB_REPOSITORY ?? 'OWNER/holdfast'}`;

const pages = (folder, titles) =>
  Object.entries(titles).map(([name, text]) => ({ text, link: `/${folder}${name}` }));

export default {
  title: 'holdfast',
  description: 'Chaos and availability tests for Kubernetes control planes',
  base: process.env.DOCS_BASE ?? '/',
  srcDir: '..',
  srcExclude: ['{bench,fixtures,harness,reports,test,vagrant}/**', 'docs/example/**', '.github/**'],
  rewrites: { 'README.md': 'index.md' },
  themeConfig: {
    search: { provider: 'local' },
    socialLinks: [{ icon: 'github', link: REPOSITORY }],
    sidebar: [
      {
        text: 'Start',
        items: [
          { text: 'Overview', link: '/' },
          ...pages('docs/', {
            tutorial: 'The first 15 minutes',
            defects: 'Would my cluster survive?',
            without: 'May I take this host down?',
            lint: 'Check files',
            watch: 'What did that change cost?',
            attach: 'Break your own cluster',
            pods: 'Attach without SSH',
            lab: 'Working in a lab',
            compatibility: 'Compatibility',
            ci: 'In CI',
            container: 'In a container',
          }),
        ],
      },
      {
        text: 'Use',
        items: pages('docs/', {
          scenarios: 'Scenarios',
          faults: 'Faults',
          maintenance: 'Maintenance',
          bystanders: 'Your applications',
          findings: 'Findings',
          rules: 'Rules of lint',
          reports: 'Reports',
          settings: 'Limits and probes',
          cli: 'Command line',
          library: 'In a program',
        }),
      },
      {
        text: 'Clusters',
        items: pages('docs/', {
          topology: 'Topologies',
          release: 'Kubernetes releases',
          images: 'Host images',
          vagrant: 'Labs on other machines',
          'seed-v1.4.5': 'Kubernetes v1.4.5',
        }),
      },
      {
        text: 'How it works',
        items: pages('docs/', {
          measuring: 'Measuring and judging',
          'track-record': 'Track record',
          architecture: 'Architecture',
        }),
      },
      {
        text: 'Project',
        items: pages('', { CHANGELOG: 'Changelog', CONTRIBUTING: 'Contributing', SECURITY: 'Security' }),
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
    if (token.type !== 'link_open' || /^(\w+:|#|\/)|\.md(#|$)/.test(href)) continue;
    const path = join(dirname(env.path), href);
    if (!existsSync(path)) throw new Error(`${env.relativePath} links to ${href}, which does not exist`);
    const kind = statSync(path).isDirectory() ? 'tree' : 'blob';
    token.attrSet('href', `${REPOSITORY}/${kind}/main/${relative(CHECKOUT, path)}`);
  }
}

function slugOfGitHub(heading) {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');
}
