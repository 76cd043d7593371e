/** The Kubernetes version of the controller fixtures. versions/controllers.test.ts sets the variable. */
import { defaultKubernetesVersion, isKubernetesVersion, kubernetesVersions, minorOf } from '../../src/base/kubernetes-version.js'

const chosen = process.env['TROUPE_TEST_VERSION'] || defaultKubernetesVersion
if (!isKubernetesVersion(chosen)) throw new Error(`TROUPE_TEST_VERSION must be one of ${kubernetesVersions.join(', ')}`)

export const testedVersion = chosen

/** Reports whether the tested version is 1.`minor` or newer. */
export const isTestedSince = (minor: number): boolean => minorOf(testedVersion) >= minor
