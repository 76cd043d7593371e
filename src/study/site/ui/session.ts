/** The state of one open lesson or lab: which code is shown, the run so far, and the last check. */
import { codeOf, messageOf } from '../../../base/errors.js'
import { href, type Params } from '../../../dashboard/ui/lib/router.js'
import { Store } from '../../../dashboard/ui/lib/store.js'
import type { ChoiceView, ModelRun } from '../../../user-actors/model/protocol.js'
import type { TestResult } from '../../labs/grade.js'
import type { LabOutline, SiteLesson } from '../protocol.js'
import type { Position, Request, Results } from '../worker/protocol.js'
import { readDraft, saveDraft } from './drafts.js'
import { packCode, unpackCode } from './link-code.js'
import { Sandbox } from './sandbox.js'

export type Version = 'lesson' | 'edited' | 'fix' | 'link'

export interface State {
  readonly version: Version
  readonly draft?: string | undefined
  readonly linkCode?: string
  /** The code of the link has not been allowed to run. */
  readonly needsConsent?: boolean
  readonly showsAnswer?: boolean
  readonly run?: ModelRun | undefined
  /** The code that made `run`. */
  readonly runCode?: string | undefined
  /** The steps of the run, followed by those that were undone. */
  readonly path: readonly ChoiceView[]
  /** Set if the path ends in a failure. */
  readonly explanation?: ModelRun['explanation']
  /** The path came from a check, the answer or a shared link, and not from the student. */
  readonly isGiven?: boolean
  readonly busy?: Request['type'] | undefined
  readonly checkedRuns?: number
  readonly check?: { readonly code: string; readonly result: TestResult } | undefined
  /** The index of the lab's test that `run` belongs to. */
  readonly test: number
  /** The results of a lab's tests so far. */
  readonly grade?: { readonly code: string; readonly results: readonly TestResult[] } | undefined
  readonly error?: string | undefined
  readonly warning?: string | undefined
}

const scheduleOf = (steps: readonly ChoiceView[]): string => steps.map(({ id }) => id).join(',')

export class Session {
  readonly state: Store<State>
  readonly lesson: SiteLesson
  readonly next: SiteLesson | undefined
  readonly #params: Params
  readonly #sandbox = new Sandbox()
  #lastFailure: { readonly run: ModelRun; readonly code: string } | undefined

  constructor(lesson: SiteLesson, next: SiteLesson | undefined, params: Params) {
    this.next = next
    this.lesson = lesson
    this.#params = params
    const draft = readDraft(lesson.name)
    const { use, code } = params
    const chosen = use === 'edited' && draft !== undefined ? 'edited' : use === 'fix' && lesson.fixedCode ? 'fix' : 'lesson'
    const test = Math.max(0, lesson.lab?.tests.findIndex(({ name }) => name === params['test']) ?? 0)
    this.state = new Store<State>({ version: code ? 'link' : chosen, draft, needsConsent: Boolean(code), path: [], test })
    if (use && !code && use !== chosen) this.#set({ warning: `This address names code that is not here. The lesson's code is shown.` })
  }

  get code(): string {
    const { version, draft, linkCode } = this.state.value
    return { lesson: this.lesson.code, edited: draft, fix: this.lesson.fixedCode, link: linkCode }[version] ?? ''
  }

  get awaitsConsent(): boolean {
    return this.state.value.version === 'link' && this.state.value.needsConsent === true
  }

  /** Typing in another version would replace the draft. */
  get isReadOnly(): boolean {
    const { version, draft } = this.state.value
    return this.awaitsConsent || (draft !== undefined && version !== 'edited')
  }

  /** The run shown was made by the code shown, and nothing is under way. */
  get canMove(): boolean {
    const { run, runCode, busy } = this.state.value
    return run !== undefined && runCode === this.code && !busy
  }

  async open(): Promise<void> {
    const { code } = this.#params
    if (!code) return this.#playAddress()
    await unpackCode(code).then(
      (linkCode) => this.#set({ linkCode }),
      (error) => this.#set({ error: messageOf(error) }),
    )
  }

  async allowLinkCode(): Promise<void> {
    this.#set({ needsConsent: false })
    await this.#playAddress()
  }

  edit(draft: string): void {
    const isSaved = saveDraft(this.lesson.name, draft)
    const wasEdited = this.state.value.version === 'edited'
    this.#set({ draft, version: 'edited', warning: isSaved ? undefined : "The browser's storage is full. Download your edit to keep it." })
    if (!wasEdited) this.#writeAddress()
  }

  discardDraft(): Promise<void> {
    saveDraft(this.lesson.name, undefined)
    this.#set({ draft: undefined })
    return this.show('lesson')
  }

  show(version: Version): Promise<void> {
    this.stop()
    this.#set({ version })
    return this.replay()
  }

  showAnswer(showsAnswer: boolean): void {
    this.#set({ showsAnswer })
  }

  showBug(): Promise<void> {
    this.#set({ version: 'lesson', warning: undefined })
    return this.#play({ seed: '1', schedule: this.lesson.schedule ?? '', complete: true }, true)
  }

  /** Takes the same steps with the code that is shown now, as far as it offers them. */
  replay(): Promise<void> {
    const { run } = this.state.value
    const { seed = '1', schedule = '' } = run ?? this.#params
    return this.#play({ seed, schedule, lenient: true, complete: run?.verdict !== undefined }, this.state.value.isGiven)
  }

  restart(seed = this.state.value.run?.seed ?? '1'): Promise<void> {
    return this.#play({ seed, schedule: '' })
  }

  choose(choice: ChoiceView): void {
    if (this.canMove) this.#set({ isGiven: false })
    this.#take(choice)
  }

  /** Replaces the last step with one that a crash cuts short. */
  interrupt(choice: ChoiceView): void {
    this.#move((steps) => scheduleOf([...steps.slice(0, -1), choice]))
  }

  /** Goes to the position after `count` steps of the path. */
  jump(count: number): void {
    if (count >= 0) this.#move(() => scheduleOf(this.state.value.path.slice(0, count)))
  }

  /** Redoes a step that was undone, or else takes the default one. */
  step(): void {
    const { run, path } = this.state.value
    const next = run && (path[run.steps.length] ?? run.choices[0])
    if (next) this.#take(next)
  }

  finish(): void {
    this.#move(() => scheduleOf(this.state.value.path), true)
  }

  /** Shows a lab's test: its failing run if the grader found one, and otherwise its start. */
  async showTest(test: number): Promise<void> {
    const { grade } = this.state.value
    const failing = grade?.code === this.code ? grade.results[test]?.counterexample : undefined
    this.stop()
    this.#set({ test, run: undefined, runCode: undefined })
    if (failing) this.#showRun(failing, this.code, true)
    else await this.restart()
  }

  async check(): Promise<void> {
    if (this.lesson.lab) return this.#grade(this.lesson.lab)
    const { code } = this
    const failure = this.#lastFailure
    const schedules = [failure?.run.schedule, this.lesson.schedule].flatMap((schedule) => schedule || [])
    this.#set({ check: undefined, checkedRuns: 0 })
    const searched = await this.#request({ type: 'check', code, schedules })
    if (!searched) return
    // The search tries these schedules with seed 1, so it can miss a failure that the student found with another.
    const isMissed = searched.outcome !== 'failed' && failure?.code === code
    const summary = 'The search did not find it, but you did.'
    const result: TestResult = isMissed ? { outcome: 'failed', summary, counterexample: failure.run } : searched
    this.#set({ check: { code, result } })
    if (result.counterexample) this.#showRun(result.counterexample, code, !isMissed)
    else if (code === this.code && !this.canMove) await this.replay()
  }

  stop(): void {
    const { busy } = this.state.value
    this.#sandbox.stop()
    if (busy)
      this.#set({ busy: undefined, warning: busy === 'check' ? 'The check was stopped, so it has no result.' : 'The code was stopped.' })
  }

  /** An address that replays the run in any browser. */
  async link(): Promise<string> {
    const { version, run } = this.state.value
    const source = version === 'lesson' ? {} : version === 'fix' ? { use: version } : { code: await packCode(this.code) }
    const params = { ...this.#place(), hash: run?.hash, ...source }
    return new URL(href('lesson', params), location.href).href
  }

  #place(): Params {
    const { run, test } = this.state.value
    return { name: this.lesson.name, test: this.lesson.lab?.tests[test]?.name, seed: run?.seed, schedule: run?.schedule }
  }

  async #grade(lab: LabOutline): Promise<void> {
    const { code } = this
    let results: readonly TestResult[] = []
    for (const index of lab.tests.keys()) {
      this.#set({ grade: { code, results }, checkedRuns: 0 })
      // As on the command line, each test starts in a new worker.
      this.#sandbox.stop()
      const result = await this.#request({ type: 'check', code, test: { lab, index }, schedules: [] })
      if (!result) return
      results = [...results, result]
    }
    this.#set({ grade: { code, results } })
    if (code === this.code)
      await this.showTest(
        Math.max(
          0,
          results.findIndex(({ outcome }) => outcome !== 'passed'),
        ),
      )
  }

  #set(changes: Partial<State>): void {
    this.state.set({ ...this.state.value, ...changes })
  }

  #take(choice: ChoiceView): void {
    this.#move((steps) => scheduleOf([...steps, choice]))
  }

  #move(schedule: (steps: readonly ChoiceView[]) => string, complete = false): void {
    const { run } = this.state.value
    if (run && this.canMove) void this.#play({ seed: run.seed, schedule: schedule(run.steps), complete })
  }

  async #playAddress(): Promise<void> {
    const { seed = '1', schedule = '', hash } = this.#params
    const { warning, version } = this.state.value
    // The draft may have changed since the address was written.
    await this.#play({ seed, schedule, lenient: version === 'edited' }, hash !== undefined)
    const { run } = this.state.value
    if (hash && run && run.hash !== hash)
      this.#set({
        warning: `This run differs from the linked one (hash ${hash}). The lesson or Troupe has changed since the link was made.`,
      })
    else if (warning) this.#set({ warning })
  }

  async #play(position: Position, isGiven = false): Promise<void> {
    const { code } = this
    const test = this.lesson.lab && { lab: this.lesson.lab, index: this.state.value.test }
    const run = await this.#request({ type: 'play', code, test, position })
    if (run) this.#showRun(run, code, isGiven)
  }

  /** All code runs through here. Resolves with undefined if the request failed or was stopped. */
  async #request<R extends Request>(request: R): Promise<Results[R['type']] | undefined> {
    if (this.awaitsConsent) return undefined
    this.#set({ busy: request.type, error: undefined, warning: undefined })
    try {
      const result = await this.#sandbox.request(request, (checkedRuns) => this.#set({ checkedRuns }))
      this.#set({ busy: undefined })
      return result
    } catch (error) {
      if (codeOf(error) !== 'Aborted') this.#set({ busy: undefined, error: messageOf(error) })
      return undefined
    }
  }

  #showRun(run: ModelRun, code: string, isGiven: boolean): void {
    const { path, run: before, runCode } = this.state.value
    const isOnPath = runCode === code && before?.seed === run.seed && run.steps.every(({ id }, i) => id === path[i]?.id)
    if (run.verdict?.outcome === 'failed') this.#lastFailure = { run, code }
    // Only a check finds the point of no return, so its explanation outlasts a walk along the path.
    const explanation = (isOnPath && !run.explanation?.turningPoint && this.state.value.explanation) || run.explanation
    this.#set({ run, runCode: code, explanation, ...(!isOnPath && { path: run.steps, isGiven }) })
    this.#writeAddress()
  }

  /** Keeps the address such that a reload comes back here. The router does not see this change. */
  #writeAddress(): void {
    const { version } = this.state.value
    const source = version === 'link' ? { code: this.#params['code'] } : { use: version === 'lesson' ? undefined : version }
    try {
      history.replaceState(null, '', href('lesson', { ...this.#place(), ...source }))
    } catch {
      // Safari limits the rate of these calls. The next step writes the address again.
    }
  }
}
