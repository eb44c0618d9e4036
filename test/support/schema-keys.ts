// Lists the keys of a JSON Schema, for the reference pages of the manual.
import type { z } from 'zod';
import { codeList } from './generated-page.ts';

type Schema = z.core.JSONSchema.JSONSchema;

export interface SchemaKey {
  /** Such as hosts[].name or probes.<name>.url. */
  readonly path: string;
  /** The type or the allowed values, in Markdown. */
  readonly type: string;
  readonly isRequired: boolean;
  readonly description: string | undefined;
}

/** @param isLeaf whether to leave out the keys below a path, because the page has them elsewhere */
export function keysOf(
  schema: Schema,
  isLeaf: (path: string) => boolean = () => false,
  parent = '',
): readonly SchemaKey[] {
  const { properties = {}, required = [], items, additionalProperties, anyOf } = schema;
  if (anyOf?.every(({ type }) => type === 'object')) {
    const keys = anyOf.flatMap((one) => keysOf(one, isLeaf, parent));
    return keys.filter(({ path }, index) => keys.findLastIndex((one) => one.path === path) === index);
  }
  if (isSchema(items)) return keysOf(items, isLeaf, `${parent}[]`);
  if (isSchema(additionalProperties) && additionalProperties.properties)
    return keysOf(additionalProperties, isLeaf, `${parent}.<name>`);
  return Object.entries(properties).flatMap(([name, child]) => {
    if (!isSchema(child)) return [];
    const path = parent === '' ? name : `${parent}.${name}`;
    const key = {
      path,
      type: typeOf(child),
      isRequired: required.includes(name),
      description: child.description,
    };
    return [key, ...(isLeaf(path) ? [] : keysOf(child, isLeaf, path))];
  });
}

function isSchema(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function typeOf(schema: Schema): string {
  const { type, anyOf, items, minimum, maximum = Infinity } = schema;
  if (schema.const !== undefined) return codeList([schema.const]);
  if (schema.enum) return codeList(schema.enum);
  if (anyOf) return [...new Set(anyOf.map(typeOf))].join(' or ');
  if (isSchema(items)) return items.enum ? `list of ${typeOf(items)}` : `list of ${typeOf(items)}s`;
  const hasRange = minimum !== undefined && maximum < Number.MAX_SAFE_INTEGER;
  return hasRange ? `${minimum} to ${maximum}` : String(type);
}
