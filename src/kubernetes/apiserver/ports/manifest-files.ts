/** The ManifestFiles port: directories of admission manifests. drivers/manifest-files.ts implements it. */

export interface ManifestFile {
  readonly path: string
  readonly text: string
}

export interface ManifestFiles {
  /** Returns the directory's own YAML and JSON files that are not empty, ordered by name. Rejects with 'FileUnusable'. */
  read(directory: string): Promise<ManifestFile[]>
  /** Reports changes as far as the operating system does. The caller must also poll. */
  watch(directory: string, onChange: () => void): { cancel(): void }
  /** `sha256:` and the hash in hex. */
  digest(text: string): string
}
