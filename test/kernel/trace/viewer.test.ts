/** The viewer in a real browser, with a failed simulated run and with a very large trace. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { readViewerScript } from '../../../src/kernel/trace/drivers/viewer-script.js'
import type { TraceFile, TraceRecord } from '../../../src/kernel/trace/event.js'
import { formatTrace } from '../../../src/kernel/trace/file.js'
import { formatHtml } from '../../../src/kernel/trace/html.js'
import { packTrace, unpackTrace } from '../../../src/kernel/trace/pack.js'
import { nodes } from '../../../src/kubernetes/client/resources.js'
import { noChromium, openPage, type Page } from './chromium.js'
import { recordPaxos } from './paxos-run.js'
import { recordRun } from './recorded-run.js'

const dir = mkdtempSync(join(tmpdir(), 'troupe-viewer-'))
t.teardown(() => rmSync(dir, { recursive: true }))
const script = await readViewerScript()
const failing = await recordRun('7', async ({ kill, until, client }) => {
  await until('there are nodes', async () => (await client.list(nodes, {})).items.length > 0)
  kill('apiserver')
  throw new CodedError('Violated', 'Pod "web-1" is bound twice </script>')
})

async function open(t: { teardown(run: () => Promise<void>): void }, file: TraceFile, other?: TraceFile): Promise<Page> {
  const path = join(dir, `${file.header.seed}.html`)
  writeFileSync(path, formatHtml(file, { script, ...(other ? { other } : {}) }))
  const page = await openPage(pathToFileURL(path).href)
  t.teardown(() => page.close())
  await drawn(page)
  return page
}

const root = "document.getElementById('viewer').shadowRoot"

/** Waits until the canvas has been redrawn. */
const drawn = (page: Page) => page.evaluate('new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)))')
const text = (page: Page, id: string) => page.evaluate<string>(`${root}.getElementById(${JSON.stringify(id)}).textContent`)
const press = async (page: Page, key: string) => {
  await page.press(key)
  await drawn(page)
}
const type = (page: Page, id: string, words: string, event: string) =>
  page.evaluate(
    `{ const field = ${root}.getElementById('${id}'); field.value = ${JSON.stringify(words)}; field.dispatchEvent(new Event('${event}')) }`,
  )

/** Counts a canvas's colours, and the pixels that differ from the background in its lower left corner. */
const ink = (page: Page, id: string) =>
  page.evaluate<{ pixels: number; colours: number }>(`{
    const canvas = ${root}.getElementById('${id}')
    const data = new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer)
    const ground = data[data.length - canvas.width]
    ;({ pixels: data.filter((pixel) => pixel !== ground).length, colours: new Set(data).size })
  }`)

/** Redraws the diagram, and returns the matching labels that start left of the rightmost event. */
async function labelsAmongLanes(page: Page, pattern: RegExp): Promise<unknown[]> {
  await page.evaluate(`for (const name of ['fillText', 'arc']) {
    const pen = ${root}.getElementById('diagram').getContext('2d')
    const calls = (window[name] = [])
    pen[name] = (...args) => calls.push(args) && CanvasRenderingContext2D.prototype[name].apply(pen, args)
  }`)
  await press(page, 'End')
  const [texts, dots] = await page.evaluate<[[string, number][], [number][]]>('[fillText, arc]')
  const labels = texts.filter(([words]) => pattern.test(words))
  if (labels.length === 0 || dots.length === 0) throw new Error('nothing was drawn')
  return labels.filter(([, x]) => dots.some(([dotX]) => x < dotX))
}

t.test('packing a trace is lossless', async (t) => {
  t.equal(formatTrace(unpackTrace(JSON.parse(JSON.stringify(packTrace(failing))))), formatTrace(failing))
})

t.test('the page is self-contained', async (t) => {
  const html = formatHtml(failing, { script })
  t.notMatch(html, /(src|href)="(?!data:)/)
  t.notMatch(html, /https?:\/\//)
  t.equal(html.match(/<\/script/g)?.length, 2, 'nothing in the data ends a script')
})

t.test('Chromium shows a run that failed', { skip: noChromium() }, async (t) => {
  const page = await open(t, { ...failing, header: { ...failing.header, title: '<b>Title</b>', question: '<i>Why?</i>' } })
  t.same([await text(page, 'title'), await text(page, 'question')], ['<b>Title</b>', '<i>Why?</i>'])
  t.match(await text(page, 'status'), new RegExp(` of ${failing.records.length.toLocaleString('en')} events`))
  const { pixels, colours } = await ink(page, 'diagram')
  t.ok(pixels > 20_000 && colours > 20, `the diagram is drawn: ${pixels} pixels, ${colours} colours`)
  t.ok((await ink(page, 'map')).pixels > 1_000, 'the minimap is drawn')

  await press(page, 'v')
  t.match(await text(page, 'details'), /violationPod "web-1" is bound twice <\/script>/, 'the first violation is found')
  await press(page, 'Escape')
  await press(page, 'c')
  t.match(await text(page, 'details'), /faultkilled by the scenario/)

  await press(page, 'a')
  await press(page, 'h')
  await type(page, 'search', 'POST /apis/coordination', 'input')
  const total = Number(/of (\d+)$/.exec(await text(page, 'found'))?.[1])
  const expected = failing.records.filter(({ detail, type }) => detail?.startsWith('POST /apis/coordination') && type === 'call').length
  t.equal(total, expected, 'search finds every match')
  t.match(await text(page, 'details'), /call request/)
  t.match(await text(page, 'details'), /Vector clock/)
  await type(page, 'search', '', 'input')

  const request = failing.records[Number(/([\d,]+) of the run/.exec(await text(page, 'details'))?.[1]?.replace(',', '')) - 1]?.request
  const story = failing.records.filter((record) => record.request === request)
  await press(page, 'r')
  t.match(await text(page, 'status'), `following request ${request}`)
  const shown = Number(/^([\d,]+) of/.exec(await text(page, 'status'))?.[1]?.replace(',', ''))
  t.ok(shown >= story.length && shown < failing.records.length / 4, `${shown} events are shown of a request of ${story.length}`)
  const receiving = (await text(page, 'details')).includes('received')
  await press(page, receiving ? 'ArrowLeft' : 'ArrowRight')
  t.match(
    await text(page, 'details'),
    receiving ? /sent call request to apiserver/ : /received call request from/,
    'the other end of the message',
  )
  await press(page, 'Escape')
  await press(page, 't')
  t.match(await text(page, 'status'), /to scale/)
  await press(page, '0')
  t.ok((await ink(page, 'diagram')).pixels > 5_000)
  if (process.env['SCREENSHOT']) writeFileSync(process.env['SCREENSHOT'], await page.screenshot())
  t.same(page.complaints, [], 'the page logged no errors')
})

t.test('seed 7 opens on its first fault, with a header that has only the required fields', { skip: noChromium() }, async (t) => {
  const page = await open(t, await recordRun('7'))
  const status = await text(page, 'status')
  t.match(await text(page, 'details'), /killed by the scenario.*Raft roleleader, term/)
  t.match(status, / [3-6] of \d\d actors .* heartbeat events folded .* arrows in view: \d\d/)
  await press(page, 'h')
  t.notMatch(await text(page, 'status'), 'folded')
  await type(page, 'search', 'scheduler#1 sent', 'input')
  await press(page, 'n')
  t.match(await text(page, 'details'), 'scheduler, incarnation 1', 'search reaches hidden actors')
  await press(page, 'a')
  t.match(await text(page, 'status'), / (\d\d) of \1 actors/)
  t.same(page.complaints, [])
})

t.test("a user's system shows all actors, values and states, also when it is embedded", { skip: noChromium() }, async (t) => {
  const paxos = await recordPaxos()
  const path = join(dir, 'paxos.html')
  const exposing = script.replace('const viewer = new', 'Object.assign(window, { TraceViewer, first }); $&')
  writeFileSync(path, formatHtml(paxos, { script: exposing }))
  const page = await openPage(pathToFileURL(path).href, { width: 1024, height: 768 })
  t.teardown(() => page.close())
  await drawn(page)
  const cells = (of: string, selector: string) =>
    page.evaluate(`[...${of}.querySelectorAll('#states ${selector}')].map((one) => one.textContent)`)
  t.match(await text(page, 'details'), /^violationtwo values were chosen/)
  t.match(await text(page, 'status'), ' 7 of 8 actors')
  t.same(await labelsAmongLanes(page, /prepare|accept/), [])
  t.match(await text(page, 'states'), 'a11{n: 1, value: "APPLE"}a22{n: 2, value: "<b>PEAR</b>"}')
  await type(page, 'search', 'promised: 1 → 2', 'input')
  t.match(await text(page, 'details'), 'received call prepare from p2{n: 2}Changed in a2promised: 1 → 2')
  t.same(await cells(root, '.changed'), ['1 → 2'])
  t.notMatch(await text(page, 'states'), 'PEAR', 'the states are those at the selected event')

  await page.evaluate(`{
    const host = Object.assign(document.createElement('div'), { id: 'part', style: 'width: 500px; height: 400px' })
    document.body.prepend(host, document.createElement('textarea'))
    const part = new TraceViewer(host, { ...first, records: [] }, { compact: true })
    part.update(first)
    part.update({ ...first, records: first.records.slice(0, first.records.findIndex(({ value }) => value === '{"ballot":2}') + 2) })
    document.querySelector('textarea').focus()
  }`)
  const part = "document.getElementById('part').shadowRoot"
  await press(page, 'v')
  t.equal(await page.evaluate("document.querySelector('textarea').value"), 'v', "the page's editor keeps its keys")
  t.same(await cells(part, 'tbody th'), ['p1', 'p2', 'a1', 'a2', 'a3', 'learner'], 'actors that start later are added')
  t.same(await cells(part, '.changed'), ['0 → 2'], 'the last step is selected')
  t.same(page.complaints, [])
})

t.test('a second run is compared, and a damaged one refused', { skip: noChromium() }, async (t) => {
  const at = Math.floor(failing.records.length / 2)
  const changed = failing.records.map((record, i): TraceRecord => (i === at ? { ...record, detail: 'something else' } : record))
  const other = { header: failing.header, records: changed }
  const page = await open(t, { ...failing, header: { ...failing.header, seed: 'a' } }, other)
  t.match(await text(page, 'banner'), new RegExp(`The runs first differ at record ${at + 1} in detail`))
  t.match(await text(page, 'details'), new RegExp(`${at + 1} of the run`))
  await press(page, 'x')
  t.match(await text(page, 'details'), /something else/)
  t.match(await text(page, 'status'), /run B of two/)

  const file = join(dir, 'same.ndjson')
  writeFileSync(file, formatTrace(failing))
  await page.choose(`${root}.getElementById('other')`, file)
  await page.evaluate(
    `new Promise((r) => { const look = () => ${root}.getElementById('banner').textContent.includes('identical') ? r() : setTimeout(look, 10); look() })`,
  )
  writeFileSync(file, formatTrace(failing).replace('"troupeTrace":1', '"troupeTrace":9'))
  await page.choose(`${root}.getElementById('other')`, file)
  await page.evaluate(
    `new Promise((r) => { const look = () => ${root}.getElementById('banner').textContent.includes('version is 9') ? r() : setTimeout(look, 10); look() })`,
  )
  t.same(page.complaints, [])
})

t.test('sixty thousand events are scrolled, zoomed and searched', { skip: noChromium() }, async (t) => {
  const page = await open(t, manyEvents(60_000))
  await press(page, 'a')
  t.match(await text(page, 'status'), /60,000 of 60,000 events/)
  const began = performance.now()
  for (const key of ['End', 'PageUp', '0', 'Home', '+', '+', 't', '0', 't']) await press(page, key)
  t.comment(`nine views in ${Math.round(performance.now() - began)} ms`)
  await press(page, '0')
  t.match(await text(page, 'status'), /arrows: zoom in to see all/)
  await type(page, 'search', 'number 29001', 'input')
  t.match(await text(page, 'found'), /1 of 2/)
  await drawn(page)
  await page.click(300, 500)
  await drawn(page)
  t.match(await text(page, 'details'), /Vector clock/, 'a click selects an event')
  t.same(page.complaints, [])
})

/** Actors that pass messages around a ring. */
function manyEvents(events: number): TraceFile {
  const width = 24
  const clocks = Array.from({ length: width }, () => new Array<number>(width).fill(0))
  const records: TraceRecord[] = []
  for (let i = 0; records.length < events; i++) {
    const [from, to] = [i % width, (i * 7 + 1) % width]
    if (from === to) continue
    const [sender, receiver] = [clocks[from] ?? [], clocks[to] ?? []]
    const common = { incarnation: 1, type: 'cast' as const, method: 'pass', detail: `number ${i}` }
    sender[from] = (sender[from] ?? 0) + 1
    records.push({ ...common, at: i, actor: `actor-${from}`, slot: from, kind: 'sent', peer: `actor-${to}`, clock: sender.slice() })
    for (const [slot, entry] of sender.entries()) receiver[slot] = Math.max(receiver[slot] ?? 0, entry)
    receiver[to] = (receiver[to] ?? 0) + 1
    records.push({
      ...common,
      at: i + 0.5,
      actor: `actor-${to}`,
      slot: to,
      kind: 'received',
      peer: `actor-${from}`,
      sent: sender[from] ?? 0,
      clock: receiver.slice(),
    })
  }
  return { header: { troupeTrace: 1, source: 'simulation', epochMs: 0, seed: 'many' }, records: records.slice(0, events) }
}
