/**
 * Refuses the flags without effect that Commander's conflicts() cannot express: it cannot depend on a value or on an absent flag, and it
 * would count a `--name` that comes from TROUPE_CLUSTER.
 */
import type { Command, OptionValues } from 'commander'
import { CodedError } from '../../base/errors.js'
import { pathOf } from './command-path.js'

/** Flags, when they have no effect, and the reason to print. */
type Rule = readonly [flags: readonly string[], applies: (options: OptionValues) => unknown, reason: string]

const hasSeveralRuns = ({ strategy, untilFail, seeds }: OptionValues): boolean =>
  strategy === 'directed' || strategy === 'exhaustive' || untilFail || seeds > 1
const stoppedCluster: Rule = [['--name'], ({ dataDir }) => dataDir, 'with --data-dir']

const rules: Readonly<Record<string, readonly Rule[]>> = {
  'chaos run': [
    [
      ['--nodes', '--api-servers', '--runtime', '--manifests', '--start-timeout', '--power-loss', '--client-node'],
      ({ ephemeral }) => !ephemeral,
      'without --ephemeral',
    ],
    [['--name'], ({ ephemeral }) => ephemeral, 'with --ephemeral'],
  ],
  delete: [stoppedCluster],
  doctor: [[['--timeout'], ({ registry }) => registry === false, 'with --no-registry']],
  federation: [[['--name'], ({ kubeconfig }) => kubeconfig, 'with --kubeconfig']],
  sim: [
    [['--plan', '--schedule'], ({ strategy }) => strategy === 'exhaustive', 'with --strategy exhaustive'],
    [['--verbose'], (options) => options['json'] && hasSeveralRuns(options), 'with --json on several runs'],
  ],
  step: [[['--fixed'], ({ lesson }) => !lesson, 'without --lesson']],
  'store defrag': [stoppedCluster],
  'store snapshot save': [stoppedCluster],
  'trace export': [
    [['--duration'], ({ name }) => !name, 'without --name'],
    [['--lines'], ({ format }) => format !== 'mermaid', 'without --format mermaid'],
  ],
}

/** Throws 'InvalidOption'. */
export function refuseUnusedFlags(command: Command): void {
  const given = command.options.filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
  for (const [flags, applies, reason] of rules[pathOf(command)] ?? rules[command.parent?.name() ?? ''] ?? []) {
    const unused = given.find(({ long = '' }) => flags.includes(long))
    if (!unused || !applies(command.opts())) continue
    throw new CodedError('InvalidOption', `Cannot use ${unused.long}: it has no effect ${reason}. Remove it`, {
      details: { option: unused.name() },
    })
  }
}
