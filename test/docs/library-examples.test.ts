/**
 * Runs the example at the top of each page of the library reference. A comment after `console.log()` is a line that it must print.
 * test/package/install.test.ts also checks the types of these examples.
 */
import { symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { codeBlocks, docExamples } from '../support/doc-examples.js'
import { pages } from './library/pages.js'

/** The searches take minutes, and the controller is only a definition in TypeScript. */
const onlyTypeChecked = ['chaos-search.md', 'hunt.md', 'hunt-results.md', 'hunt-points.md', 'controller.md']

/** The command of each test runner, and what it prints when one test has passed. */
const runners = {
  'node-test.md': ['node --test cluster.test.mjs', /pass 1/],
  'vitest.md': ['node node_modules/vitest/vitest.mjs run', /1 passed/],
  'jest.md': ['node node_modules/jest/bin/jest.js 2>&1', /1 passed/],
}

for (const { file } of pages.filter(({ file }) => !onlyTypeChecked.includes(file))) {
  t.test(file, async (t) => {
    const page = `docs/reference/library/${file}`
    const { dir, js, sh } = docExamples(t, page)
    if (file in runners) {
      for (const name of ['vitest', 'jest'])
        symlinkSync(resolve(import.meta.dirname, '../../../node_modules', name), join(dir, 'node_modules', name))
      const [command, passed] = runners[file]
      t.match((await sh(command)).stdout, passed)
      return
    }
    const { text } = codeBlocks(page).find(({ language }) => language === 'js')
    const expected = [...text.matchAll(/console\.log\(.* \/\/ (.*)/g)].map(([, line]) => line)
    const { stdout } = await js(text)
    t.same(stdout.split('\n').slice(0, expected.length), expected, 'it ends with exit code 0, and prints what its comments say')
  })
}
