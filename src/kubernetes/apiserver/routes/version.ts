/** The body of /version (apimachinery/pkg/version Info). */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'

/**
 * Upstream reports its binary's release in `minor` and `gitVersion` while it emulates an older one. Clients such as Helm choose their
 * behaviour by these two, so Troupe reports what a binary of the older release would.
 */
export function versionInfo(version: KubernetesVersion) {
  const minor = minorOf(version)
  return {
    major: '1',
    minor: String(minor),
    emulationMajor: '1',
    emulationMinor: String(minor),
    minCompatibilityMajor: '1',
    minCompatibilityMinor: String(minor - 1),
    gitVersion: `v${version}.0+troupe`,
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '2026-01-01T00:00:00Z',
    goVersion: '',
    compiler: 'node',
    platform: 'node',
  } as const
}
