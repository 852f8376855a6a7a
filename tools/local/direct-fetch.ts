/** `fetch` for local servers. It returns a redirect instead of following it, because one can lead to an outside site. */
export function directFetch(url: string | URL, init: RequestInit = {}): Promise<Response> {
  // oxlint-disable-next-line no-restricted-globals
  return fetch(url, { ...init, redirect: "manual" });
}
