/** Returns the host name or address of a URL, without the brackets that URLs put around IPv6 addresses. */
export function hostnameOfUrl({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}
