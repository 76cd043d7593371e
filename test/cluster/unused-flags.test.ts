/** A flag that has no effect beside the others gets a warning. */
import t from 'tap'
import { buildProgram } from '../../src/cli/program/program.js'

t.test('unused flags', async (t) => {
  const written = t.capture(process.stderr, 'write')
  for (const [line, ...expected] of [
    ['chaos run p.yaml --nodes 3', '--nodes has no effect without --ephemeral'],
    ['chaos run p.yaml --nodes 3 --ephemeral'],
    ['chaos run p.yaml'],
    ['federation members --name a --kubeconfig k', '--name has no effect with --kubeconfig'],
    ['sim --seeds 5 -v', '--verbose has no effect on several runs'],
    ['sim --seeds 1 -v'],
    ['sim --strategy exhaustive --plan p.yaml', '--plan has no effect with --strategy exhaustive'],
    ['store snapshot save f --name a --data-dir d', '--name has no effect with --data-dir'],
    ['trace export --seed 1 --duration 1s --lines 5 --format mermaid', '--duration has no effect without --name'],
  ]) {
    await buildProgram(async () => {}).parseAsync(line.split(' '), { from: 'user' })
    t.same(
      written().map(({ args }) => args[0]),
      expected.map((text) => `Warning: ${text}\n`),
      line,
    )
  }
})
