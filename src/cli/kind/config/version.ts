/** The Kubernetes version, from the tags of the node images. */
import { isKubernetesVersion, type KubernetesVersion, kubernetesVersions, minorOf } from '../../../base/kubernetes-version.js'
import { requestedVersion } from '../../../cluster/config/kubernetes-version.js'
import { text } from './schema.js'
import type { Translation } from './translation.js'

/** For the `kind` command, this variable names the version to run if the node image has a version that Troupe does not serve. */
const fallbackVariable = 'TROUPE_KIND_FALLBACK_VERSION'
const oldest = kubernetesVersions[0]
const newest = kubernetesVersions.at(-1) ?? oldest

const minorIn = (tag: string): string | undefined => /^v?(1\.\d+)(\.\d+(-[\w.]+)?)?$/.exec(tag)?.[1]
const tagOf = (image: string): string => /(?:^|\/)kindest\/node:([^@]+)/.exec(image)?.[1] ?? ''

/** The version of the command line, or else that in the tags of the node images. */
export function versionOf(translation: Translation): KubernetesVersion | undefined {
  const { nodes, cluster, overrides, command, report } = translation
  const patched = cluster.read(text, 'kubernetesVersion')
  const override = requestedVersion(overrides)
  if (override) return override
  const images = command?.image
    ? [{ field: '--image', image: command.image }]
    : nodes.map(({ field, image }) => ({ field: `${field}.image`, image }))
  const sources = images.flatMap(({ field, image }) => (image ? [{ field, tag: tagOf(image) }] : []))
  if (patched) sources.push({ field: cluster.fieldOf('kubernetesVersion'), tag: patched })
  let found: KubernetesVersion | undefined
  for (const { field, tag } of sources) {
    const wanted = minorIn(tag)
    const version = isKubernetesVersion(wanted) ? wanted : inPlaceOf(wanted, field, translation)
    if (version && found && found !== version)
      report.refuse(
        field,
        `it is ${version}, but another node is ${found}. Choose one for all with ${command ? '--image' : '--kubernetes-version'}`,
      )
    else found ??= version
  }
  return found
}

/**
 * Handles a version that Troupe does not serve: returns the fallback version if the user has set one, and otherwise reports an error.
 * `wanted` is undefined if the image's version is unknown.
 */
function inPlaceOf(wanted: string | undefined, field: string, { command, report }: Translation): KubernetesVersion | undefined {
  const problem = wanted
    ? `Troupe serves Kubernetes ${oldest} to ${newest}, not ${wanted}`
    : 'Troupe runs no node image, and reads only the version in kindest/node:v1.X.Y'
  const closest = wanted && minorOf(wanted) < minorOf(oldest) ? oldest : newest
  if (!command) return report.refuse(field, `${problem}. Pass --kubernetes-version ${wanted ? closest : 'to start without it'}`)
  const given = command.env[fallbackVariable]
  if (!given) return report.refuse(field, `${problem}. Set ${fallbackVariable}=${closest} to run that version instead`)
  const fallback = minorIn(given)
  if (!isKubernetesVersion(fallback))
    return report.refuse(fallbackVariable, `it is "${given}", but must be one of ${kubernetesVersions.join(', ')}`)
  report.warn(
    field,
    `${problem}. The cluster runs ${fallback}, because of ${fallbackVariable}. APIs that this version has removed are not served`,
  )
  return fallback
}
