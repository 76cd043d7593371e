/** The Kubernetes releases that a cluster can be. See docs/reference/kubernetes-versions.md. */

/** Oldest first. */
export const kubernetesVersions = ['1.34', '1.35', '1.36', '1.37'] as const

/** A Kubernetes release that Troupe serves, as major.minor. */
export type KubernetesVersion = (typeof kubernetesVersions)[number]

/** The generated tables describe this release, and the others are differences from it. */
export const defaultKubernetesVersion: KubernetesVersion = '1.36'

/** Part of the configuration of every component whose behaviour depends on the release. */
export interface Versioned {
  /** Default: '1.36'. */
  readonly kubernetesVersion?: KubernetesVersion | undefined
}

export const isKubernetesVersion = (value: unknown): value is KubernetesVersion => kubernetesVersions.some((one) => one === value)

/** The 34 of '1.34'. Compare releases by this number. */
export const minorOf = (version: string = defaultKubernetesVersion): number => Number(version.split('.')[1])
