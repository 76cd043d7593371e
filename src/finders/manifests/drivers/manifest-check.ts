/** Runs a check of manifests on the job pool. The caller's thread loads none of the simulator's components. */
import { existsSync } from 'node:fs'
import { acceptedReason, readAcceptedList } from '../../../base/accepted.js'
import { CodedError } from '../../../base/errors.js'
import { object, required, string, where } from '../../../base/schema.js'
import type { ManifestSource } from '../../../cluster/config/manifest-source.js'
import { partsOf } from '../../../cluster/threads/handle/drivers/manifests.js'
import { credentialsIn } from '../../../faults/verdicts/masking/credentials.js'
import { SecretValues } from '../../../faults/verdicts/secrets.js'
import { readDocument } from '../../../kubernetes/client/drivers/user-file.js'
import { checkFailOn, checkOptions } from '../check.js'
import { isFindingId } from '../finding-id.js'
import { requireInRepository } from '../gitops/drivers/confinement.js'
import { type Entry, entriesIn, isRoot, localPathOf } from '../gitops/drivers/entries.js'
import { deliveredBy, isDeployer } from '../input/gitops.js'
import { readApiChoice } from '../served-apis.js'
import type { ManifestResult } from '../types.js'
import { ManifestFilter } from './manifest-filter.js'
import { type Caller, chartsIn, readInput } from './manifest-input.js'
import type { CheckManifestsOptions } from './options.js'
import { Runner } from './runner.js'

export type { CheckManifestsOptions }

const acceptedEntry = object({
  id: required(where(string, "a finding's id, in the form RULE/NAMESPACE/KIND/NAME", isFindingId)),
  reason: acceptedReason,
})

/**
 * Checks a source of manifests, and masks secrets in the result and in errors. The input's Secrets are added to `secrets`, so that the
 * caller can mask its own output too.
 */
export async function checkManifestSource(
  source: ManifestSource,
  options: CheckManifestsOptions,
  caller: Caller,
  secrets = new SecretValues(),
): Promise<ManifestResult> {
  const { failOn, signal } = options
  let runner: Runner | undefined
  try {
    signal?.throwIfAborted()
    checkFailOn(failOn ?? [], caller.nameOf('failOn'))
    checkApiVersions(options, caller)
    readApiChoice(options)
    if (typeof options.accepted === 'string') requireInRepository(options.accepted)
    const accepted = await readAcceptedList(options.accepted ?? [], readDocument, acceptedEntry)
    learnChartValues(
      secrets,
      [options.set, options.setString, options.upgradeSet].flatMap((pairs) => pairs ?? []),
    )
    runner = new Runner(options, accepted, secrets)
    return secrets.maskData(await check(source, options, caller, runner))
  } catch (error) {
    throw signal?.aborted ? new CodedError('Aborted', 'The check was aborted', { cause: signal.reason }) : secrets.maskError(error)
  } finally {
    await runner?.close()
  }
}

function checkApiVersions({ apiVersions }: CheckManifestsOptions, { nameOf }: Caller): void {
  const malformed = apiVersions?.find((api) => !/^[\w.-]+(\/[\w-]+){0,2}$/.test(api))
  if (malformed === undefined) return
  throw new CodedError('InvalidOption', `Cannot use ${nameOf('apiVersions')}: "${malformed}" must be GROUP/VERSION or GROUP/VERSION/KIND`, {
    details: { option: 'apiVersions' },
  })
}

/** If any of these options is set, the input is checked as a single release, and not as a repository of applications. */
const releaseOptions = ['chart', 'upgradeTo', 'values', 'set', 'setString', 'version', 'release', 'upgradeValues', 'upgradeSet'] as const

async function check(source: ManifestSource, options: CheckManifestsOptions, caller: Caller, runner: Runner): Promise<ManifestResult> {
  const { base, applications, offline = false } = options
  const isRelease = releaseOptions.some((option) => options[option] !== undefined) || chartsIn(source).length > 0
  const filter = new ManifestFilter(options.exclude ?? [], caller.nameOf)
  const paths = [...partsOf(source), ...partsOf(options.upgradeTo ?? [])].flatMap((part) => localPathOf(part) ?? [])
  const found = isRelease && !offline ? [] : await entriesIn(paths, (path) => filter.excludes(path))
  if (isRelease && offline) refuseDownloads(options, found, caller)
  const entries = !isRelease && found.some((entry) => isRoot(entry, offline)) ? found : undefined
  const input = entries || base !== undefined ? undefined : await readInput(source, options, caller)
  if (input && !applications && !deliveredBy(input).some(({ object }) => isDeployer(object))) return runner.check(input)
  checkOptions(options)
  const { checkRepository } = await import('./repository-check.js')
  return checkRepository({ parts: partsOf(source), options, caller, runner, filter, entries, input })
}

/** Throws if the input has a remote chart or kustomize resource, because Helm and kustomize would download it despite `offline`. */
function refuseDownloads({ chart, upgradeTo = [] }: CheckManifestsOptions, entries: readonly Entry[], { nameOf }: Caller): void {
  const charts = [...(chart === undefined ? [] : [chart]), ...chartsIn(upgradeTo)].filter((one) => !existsSync(one))
  const [remote] = [...charts, ...entries.flatMap(({ urls }) => urls)]
  if (remote !== undefined)
    throw new CodedError('InvalidOption', `Cannot use ${nameOf('offline')}: "${remote}" needs a download`, {
      details: { option: 'offline' },
    })
}

/**
 * Registers the passwords in --set values for masking. A chart that fails to render produces no Secret to learn them from, but its error
 * can quote them.
 */
function learnChartValues(secrets: SecretValues, pairs: readonly string[]): void {
  for (const value of pairs.flatMap((pair) => credentialsIn(pair))) secrets.add({ secret: '', key: 'password', value, isBase64: false })
}
