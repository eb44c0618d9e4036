/** Splits a script's output at lines of the form "@@ <title>", and returns the text of each section by title. */
export function parseOutputSections(output: string): ReadonlyMap<string, string> {
  const sections = output.split(/^@@ /m).slice(1);
  return new Map(
    sections.map((section) => {
      const [title = ''] = section.split('\n', 1);
      return [title, section.slice(title.length + 1)];
    }),
  );
}
