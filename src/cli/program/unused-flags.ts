/**
 * Refuses flags that have no effect in combination with others. Commander's conflicts() cannot depend on a value or on an
 * absent flag, and would count a `--name` that comes from TROUPE_CLUSTER.
 */
import type { Command, OptionValues } from 'commander'
import { CodedError } from '../../base/errors.js'
import { pathOf } from './command-path.js'

/** Flags, when they have no effect, and the reason to print. */
type Rule = readonly [flags: readonly string[], applies: (options: OptionValues) => unknown, reason: string]

const isSearch = ({ strategy }: OptionValues): boolean => strategy === 'directed' || strategy === 'exhaustive'
const stoppedCluster: Rule = [['--name'], ({ dataDir }) => dataDir, 'with --data-dir']

const rules: Readonly<Record<string, readonly Rule[]>> = {
  'chaos search': [
    [
      ['--report', '--junit', '--histories', '--save-plan', '--shrink', '--shrink-runs', '--allow-partial', '--jobs'],
      ({ dryRun }) => dryRun,
      'with --dry-run',
    ],
  ],
  'chaos run': [
    [['--nodes'], ({ ephemeral }) => !ephemeral, 'without --ephemeral'],
    [['--start-timeout'], ({ ephemeral, deleteData }) => !ephemeral && !deleteData, 'without --ephemeral'],
    [
      ['--report', '--junit', '--histories', '--shrink', '--shrink-runs', '--allow-partial', '--delete-data', '--jobs'],
      ({ dryRun }) => dryRun,
      'with --dry-run',
    ],
    [['--save-plan'], ({ dryRun, budget }) => dryRun && budget, 'with --dry-run and --budget'],
    [['--name', '--delete-data'], ({ ephemeral }) => ephemeral, 'with --ephemeral'],
  ],
  hunt: [[['--report', '--junit'], ({ learnOnly }) => learnOnly, 'with --learn-only']],
  delete: [stoppedCluster],
  doctor: [[['--timeout'], ({ registry }) => registry === false, 'with --no-registry']],
  federation: [[['--name'], ({ kubeconfig }) => kubeconfig, 'with --kubeconfig']],
  sim: [
    [['--verbose'], (options) => isSearch(options) || options['untilFail'] || options['seeds'] > 1, 'on several runs'],
    [['--plan', '--schedule'], ({ strategy }) => strategy === 'exhaustive', 'with --strategy exhaustive'],
  ],
  step: [[['--fixed'], ({ lesson }) => !lesson, 'without --lesson']],
  'store defrag': [stoppedCluster],
  'store snapshot save': [stoppedCluster],
  up: [[['--forget'], ({ ephemeral }) => ephemeral, 'with --ephemeral']],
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
    const flag = command.getOptionValue(unused.attributeName()) === false ? `--no-${unused.name()}` : unused.long
    throw new CodedError('InvalidOption', `Cannot use ${flag}: it has no effect ${reason}. Remove it`, {
      details: { option: unused.name() },
    })
  }
}
