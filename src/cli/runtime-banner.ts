/** The lines of the start banner that describe the container runtime. */
import type { ClusterRuntime } from '../library/index.js'

/** Whether the machine or the data directory took something away. Every runtime but oci lacks real images. */
export const isReduced = ({ name, skipped, lacks }: ClusterRuntime): boolean =>
  skipped !== undefined || lacks.length > (name === 'oci' ? 0 : 1)

/** `nameFlag` selects the cluster in other commands. It is undefined for a temporary cluster, which leaves nothing to delete. */
export function runtimeBanner(runtime: ClusterRuntime, nameFlag?: string): string[] {
  const { name, detail, skipped, lacks, fix } = runtime
  const remedies = [
    ...(fix ? [fix] : []),
    ...(process.platform === 'linux' || name === 'oci'
      ? []
      : ['"troupe start --in docker" or "troupe start --in podman" runs real images.']),
    '"troupe doctor" checks this machine and prints a fix for each problem.',
    ...(skipped && nameFlag !== undefined
      ? [`A cluster keeps its runtime. To start afresh, run "troupe delete${nameFlag}", which deletes its data.`]
      : []),
    ...(!skipped && nameFlag !== undefined ? ['Restart the cluster after a fix.'] : []),
  ]
  return [
    `Runtime      ${name} (${detail})`,
    ...(name === 'process' ? ['  Warning    Its pods can read and write your files. Run only code that you trust.'] : []),
    ...(skipped ? [`  Skipped    ${skipped}`] : []),
    ...lacks.map((text) => `  Lacks      ${text}`),
    ...(isReduced(runtime) ? remedies.map((text, i) => `  ${i === 0 ? 'To fix' : '      '}     ${text}`) : []),
  ]
}
