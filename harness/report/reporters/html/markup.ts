// Builds HTML safely: a template tag that escapes its values, and the frame of a page.

export class Html {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

type HtmlTemplateValue = Html | string | number | undefined | readonly HtmlTemplateValue[];

/** A template tag for HTML, used as html`<p>${value}</p>`. It escapes strings, joins lists, and skips undefined. */
export function html(strings: TemplateStringsArray, ...parts: readonly HtmlTemplateValue[]): Html {
  const texts = strings.map((text) => text.replaceAll(WHITESPACE_BETWEEN_TAGS, ''));
  return new Html(texts.map((text, index) => text + templateValueToHtml(parts[index])).join(''));
}

/**
 * Matches the line breaks and indentation between the tags of a template. They are removed, because browsers would create a text node for
 * each.
 */
const WHITESPACE_BETWEEN_TAGS = /(?<=^|>)\n\s*|\n\s*(?=<|$)/g;

function templateValueToHtml(part: HtmlTemplateValue): string {
  if (part === undefined) return '';
  if (part instanceof Html) return part.text;
  if (typeof part === 'object') return part.map(templateValueToHtml).join('');
  return escapeHtml(String(part));
}

const HTML_ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

export function escapeHtml(text: string): string {
  return text.replaceAll(/[&<>"']/g, (character) => HTML_ENTITIES[character] ?? '');
}

/** Embeds JSON data in a script element. "<" is escaped, because it could end the element or begin a comment. */
export function jsonScriptElement(data: unknown): Html {
  const json = JSON.stringify(data).replaceAll('<', '\\u003c');
  return new Html(`<script type="application/json">${json}</script>`);
}

/**
 * Renders a self-contained HTML page that loads no external resources.
 * @param script the JavaScript code to embed
 */
export function pageHtml(title: string, style: string, body: Html, script: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:">
<title>${escapeHtml(title)}</title>
<link rel="icon" href="data:,">
<style>${style.replaceAll('</style', '<\\/style')}</style>
</head>
<body>
${body.text}
<script>${script.replaceAll('</script', '<\\/script')}</script>
</body>
</html>
`;
}
