/** The annotations that mark an object as a hook, which Helm or Argo CD creates again for each release. */

export const hookAnnotations: readonly string[] = ['helm.sh/hook', 'argocd.argoproj.io/hook']

/** Reports whether the object is a hook of Helm or Argo CD. An empty annotation does not count, because it names no hook event. */
export const isHook = ({
  metadata,
}: {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined }
}): boolean => hookAnnotations.some((key) => String(metadata.annotations?.[key] ?? '') !== '')
