/** The lines of the start banner that describe the container runtime. */
import type { ClusterRuntime } from '../index.js'

export function runtimeBanner({ name, detail, skipped, lacks, fix }: ClusterRuntime): string[] {
  return [
    `Runtime      ${name} (${detail})`,
    ...(skipped ? [`  Skipped    ${skipped}`] : []),
    ...lacks.map((text) => `  Lacks      ${text}`),
    ...(fix ? [`  To fix     ${fix}`] : []),
    ...(fix && skipped ? ['             Then start a new cluster with another --name, because this one keeps its runtime.'] : []),
  ]
}
