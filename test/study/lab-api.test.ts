/** docs/study/labs/api.md must list exactly the API that a student's code receives. An invalid call must name the correct alternative. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { studyFile } from '../../src/study/drivers/lesson-files.js'
import { labs } from '../../src/study/labs/catalog.js'
import { wrongCalls } from '../support/lab-calls.js'
import { runTestOn, solutionOf } from '../support/labs.js'

t.setTimeout(300_000)

const read = (name: string): string => readFileSync(studyFile(`labs/${name}`), 'utf8')
const page = read('api.md')
const firstTest = (lab: string) => ({ ...labs.find(({ name }) => name === lab).tests[0], seeds: 1 })

/** Runs the lab's first test on `code`, and returns 'passed' or the message of the failure. */
async function problemOf(lab: string, code: string): Promise<string> {
  const { outcome, summary, counterexample } = await runTestOn(firstTest(lab), code)
  return outcome === 'passed' ? 'passed' : (counterexample?.verdict.message ?? summary)
}

t.test('the page lists the members of the real objects', async (t) => {
  const seen = new Set<string>()
  globalThis.note = (prefix: string, object: object) => {
    for (const name of Object.keys(object)) seen.add(prefix + name)
  }
  t.teardown(() => delete globalThis.note)
  const actor = (lab: string) => `(context, config = {}) => {
    note('', context)
    for (const part of ['storage', 'random', 'log']) note(part + '.', context[part])
    for (const start of [context.after, context.every]) note('timer.', start(1000, () => {}))
    ${lab === 'controller' ? '' : "note('actor(name).', context.actor(context.name))"}
    for (const [name, value] of Object.entries(config)) {
      if (typeof value === 'function') note('', { [name]: value })
      else if (Object.values(value).some((one) => typeof one === 'function')) note(name + '.', value)
    }
    throw new TypeError('enough')
  }`
  for (const { name, exports } of labs) await problemOf(name, exports.map((one) => `export const ${one} = ${actor(name)}`).join('\n'))
  const [members] = page.split('## What does not work')
  const listed = [...members.matchAll(/^\| `((?:actor\(name\)\.)?[\w.]+)/gm)].map(([, name]) => name)
  t.strictSame(listed.sort(), [...seen].sort())
})

t.test('each lab points to the page, and says how to cancel a timer', async (t) => {
  for (const { name } of labs)
    for (const file of [`${name}.md`, `${name}.mjs`]) t.ok(read(file).includes('api.md') && read(file).includes('timer.cancel()'), file)
})

t.test("the page's example resets its timer", async (t) => {
  const [, example] = /```js\n(.*?)```/s.exec(page)
  const client = `export function client({ actor, sleep }) {
    const heard = []
    return {
      async request() {
        for (let i = 0; i < 2; i++) await sleep(400).then(() => actor('server').cast('ping'))
        await sleep(2000)
        throw new TypeError(heard.join())
      },
      pong: () => void heard.push('pong'),
      idle: () => void heard.push('idle'),
    }
  }`
  const { system } = firstTest('exactly-once')
  const test = {
    ...firstTest('exactly-once'),
    system: (one) => ({ ...system(one), scenario: (s) => s.actor('c1').call('request', {}, { timeoutMs: 9_000 }) }),
  }
  t.match((await runTestOn(test, `${example}\n${client}`)).counterexample.verdict.message, /: pong,pong,idle\n/)
})

const inRaft = (call: string): string => `export function raft(ctx) { const timer = ctx.after(300, () => {}); ${call}; return {} }`

t.test('the error for an invalid call names the correct alternative', async (t) => {
  for (const [call, advice] of wrongCalls) t.match(await problemOf('raft-election', inRaft(call)), advice, call)
  const imported = `import { clearTimeout } from 'node:timers'\n${inRaft('clearTimeout(timer)')}`
  t.match(await problemOf('raft-election', imported), 'timer.cancel()')
  t.match(await problemOf('controller', 'export const controller = (_, { api }) => api.list("Pod")'), 'get, create, update, delete')
})

t.test('clearTimeout() gives the same error in a test with an adversary, and even if it is caught', async (t) => {
  const attacked = labs.find(({ name }) => name === 'raft-election').tests.at(-1)
  for (const test of [firstTest('raft-election'), attacked])
    for (const call of ['clearTimeout(timer)', 'try { clearTimeout(timer) } catch {}'])
      t.match((await runTestOn(test, inRaft(call))).counterexample.verdict.message, 'Use timer.cancel()', `${test.name}: ${call}`)
})

t.test('harmless uses of timers and the context, such as logging or destructuring them, cause no error', async (t) => {
  const habits = `
    clearTimeout(undefined)
    const timer = ctx.after(5000, () => { throw new Error('a cancelled timer fired') })
    timer.label = 'mine'
    timer.unref?.()
    const { cancel } = timer
    cancel(); timer.cancel()
    Promise.resolve(timer); Promise.resolve(ctx.actor('s1')); Promise.resolve(ctx)
    JSON.stringify([timer, ctx, timer.label, \`\${timer}\`, 'extra' in ctx, { ...ctx.random }]); inspect([ctx, timer], { depth: 3 })
    ;['a', 'b'].map(ctx.storage.get); [2, 3].map(ctx.random.below); Array.from({ length: 2 }, ctx.random.float)
    ctx.storage.set(7, 'a number as a key')
    ctx.after.bind(ctx)(1, () => {}); ctx.random.fork('other').between(0, -1); ctx.log.info('text')
    ctx.own = 1; ctx.own++`
  const code = `import { inspect } from 'node:util'
    ${solutionOf('raft-paper')
      .replace('export function raft', 'function raft')
      .replace(/export function server.*/s, '')}
    export class Helper {}
    function strict(ctx, config) { ${habits}; new Helper(); return raft({ ...ctx }, { ...config, onLeader: config.onLeader }) }
    export { strict as raft }`
  t.equal(await problemOf('raft-election', code), 'passed')
})
