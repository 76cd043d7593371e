import { readFileSync } from 'node:fs'
import t from 'tap'
import { troupeVersion } from '../../src/base/version.js'
import { check, defineSystem, simulate, supervisor, sweep, worker } from '../../src/library/actors.js'

const read = (file) => readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')

t.test('the source, the manifests and the manual have one version', async (t) => {
  for (const file of ['package.json', 'package-lock.json']) t.equal(JSON.parse(read(file)).version, troupeVersion, file)
  t.equal(/^## (\d.*)/m.exec(read('docs/changelog.md'))[1], troupeVersion)
  t.match(read('README.md'), `troupe-${troupeVersion}.tgz`)
})

t.test('results record it, whether they pass or fail', async (t) => {
  for (const scenario of [() => {}, () => Promise.reject(new Error('wrong'))]) {
    const system = defineSystem({ root: supervisor({ idle: worker(() => ({})) }), faults: {}, scenario })
    t.has(await simulate(system), { troupeVersion })
    t.has(await sweep(system, { seeds: 1 }), { troupeVersion })
    t.has(await check(system, { exhaustive: true }), { troupeVersion })
  }
})
