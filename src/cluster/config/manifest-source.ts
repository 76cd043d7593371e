/** The forms in which options and calls accept manifests. */

/**
 * YAML or JSON text, an object, the path or `file:` URL of a file or folder, or an array of these; see docs/reference/yaml.md. Folders are
 * read recursively for `.yaml`, `.yml` and `.json` files that are not hidden. A folder with a kustomization is built by `kustomize` or
 * `kubectl`, one of which must be on PATH.
 */
export type ManifestSource = string | URL | object | readonly ManifestSource[]

/** Returns the text of a string or URL, or else undefined. It avoids instanceof, because a test environment can have its own URL class. */
export const sourceText = (part: unknown): string | undefined =>
  typeof part === 'string' || typeof (part as URL | null)?.href === 'string' ? String(part) : undefined

/** Whether the text of a source names a file or folder, instead of being YAML or JSON. */
export const isManifestPath = (text: string): boolean => !/\n|: |^\s*([{[]|$)/.test(text)
