/** The machine code in tracer/vdso.ts is what GNU as makes of the comments beside it. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { clockNames } from '../../../../src/base/container-effects.js'
import { missingPrograms } from '../../../support/images.js'

const skip =
  (process.arch !== 'x64' && 'the tracer needs x86-64') || missingPrograms({ '/usr/bin/as': 'binutils', '/usr/bin/objcopy': 'binutils' })

function replacementsIn(source: string): { name: string; hex: string; assembly: string }[] {
  return [...source.matchAll(/^ {2}__vdso_(\w+): \[\n(.*?)^ {2}\],$/gms)].map(([, name, body]) => ({
    name,
    hex: body.replace(/\/\/.*|[\s',]/g, ''),
    assembly: [...body.matchAll(/\/\/ (.*)/g)]
      .map(([, instructions]) => instructions.replace(/\(.*?\)/g, ''))
      .join('\n')
      .replace(/\bdone\b/g, `${name}_done`)
      .replace('[offsets]', '[rip + offsets]'),
  }))
}

function assemble(cwd: string, lines: string[]): Buffer {
  execFileSync('/usr/bin/as', ['--64', '--fatal-warnings', '-o', 'code.o'], { cwd, input: `.intel_syntax noprefix\n${lines.join('\n')}\n` })
  execFileSync('/usr/bin/objcopy', ['-O', 'binary', '-j', '.text', 'code.o', 'code.bin'], { cwd })
  return readFileSync(join(cwd, 'code.bin'))
}

t.test('the replacement clock functions match their assembly source', { skip }, async (t) => {
  const source = readFileSync(new URL('../../../../../src/kubernetes/node/runtime/drivers/oci/tracer/vdso.ts', import.meta.url), 'utf8')
  const functions = replacementsIn(source)
  t.same(
    functions.map(({ name }) => name),
    ['clock_gettime', 'gettimeofday', 'time'],
  )
  const tableBytes = 8 * clockNames.length
  const image = assemble(t.testdir(), [`offsets: .zero ${tableBytes}`, ...functions.map(({ name, assembly }) => `${name}: ${assembly}`)])
  t.equal(functions.map(({ hex }) => hex).join(''), image.toString('hex', tableBytes))
  t.ok(image.length <= Number(/reservedBytes = (\d+)/.exec(source)[1]), 'the table and the code fit in the reserved space')
})
