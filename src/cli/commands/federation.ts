/** `troupe federation`. */
import { CodedError } from '../../base/errors.js'
import { federationOf } from '../../kubernetes/federation/drivers/members.js'
import type { Federation, MemberCallOptions } from '../../kubernetes/federation/protocol.js'
import { exitCodes } from '../exit-codes.js'
import { ownKubeconfigOf, registrationOf } from '../local-clusters/registry.js'
import { print, table } from '../output.js'

interface HubOptions {
  readonly name: string
  readonly kubeconfig?: string
  readonly timeout?: number
  readonly json?: boolean
}

interface JoinOptions extends HubOptions {
  readonly clusterKubeconfig: string
  readonly clusterContext?: string
  readonly labels: readonly string[]
}

const hubOf = async ({ name, kubeconfig }: HubOptions): Promise<Federation> =>
  federationOf(kubeconfig ?? ownKubeconfigOf(await registrationOf(name)))
const limitOf = ({ timeout }: HubOptions): MemberCallOptions => (timeout === undefined ? {} : { timeoutMs: timeout })

export async function join(name: string, options: JoinOptions): Promise<number> {
  const { clusterKubeconfig: kubeconfig, clusterContext: context } = options
  const pairs = options.labels.map((label) => label.split('='))
  if (pairs.some((pair) => pair.length !== 2))
    throw new CodedError('InvalidOption', '--labels must be KEY=VALUE pairs, separated by commas')
  const hub = await hubOf(options)
  const member = await hub.join(name, {
    kubeconfig,
    labels: Object.fromEntries(pairs),
    ...(context ? { context } : {}),
    ...limitOf(options),
  })
  print(member, options.json === true, ({ server }) => `Joined "${name}" at ${server}`)
  return exitCodes.ok
}

export async function unjoin(name: string, options: HubOptions & { readonly keepResources?: boolean }): Promise<number> {
  await (await hubOf(options)).unjoin(name, { keepResources: options.keepResources === true, ...limitOf(options) })
  print({ name }, options.json === true, () => `Removed "${name}"`)
  return exitCodes.ok
}

export async function members(options: HubOptions): Promise<number> {
  print(await (await hubOf(options)).members(limitOf(options)), options.json === true, (all) =>
    table(
      ['NAME', 'READY', 'VERSION', 'SERVER', 'MESSAGE'],
      all.map(({ name, ready, version = '-', server, message = '' }) =>
        [name, ready, version, server, message].map((cell) => String(cell).replace(/\p{Cc}/gu, ' ')),
      ),
    ),
  )
  return exitCodes.ok
}
