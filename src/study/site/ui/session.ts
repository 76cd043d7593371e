/** The state of one open lesson or lab: which code is shown, the run so far, and the last check. */
import { codeOf, messageOf } from '../../../base/errors.js'
import { href, type Params } from '../../dashboard/ui/lib/router.js'
import { Store } from '../../dashboard/ui/lib/store.js'
import type { TestResult } from '../../labs/grade.js'
import { shownTest } from '../../labs/score.js'
import type { ChoiceView, ModelRun } from '../../user-actors/model/protocol.js'
import type { LabOutline, SiteLesson } from '../protocol.js'
import type { Position, Request, Results } from '../worker/protocol.js'
import { discardDraft, readDraft, saveDraft } from './drafts.js'
import { packCode, unpackCode } from './link-code.js'
import { type Result, readResults, saveResults } from './progress.js'
import { type Progress, Sandbox } from './sandbox.js'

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
  /** The run to the end of the path, if that is a failure. */
  readonly failure?: ModelRun | undefined
  /** The position that a jump is on its way to. */
  readonly target?: number | undefined
  /** The path came from a check, the answer or a shared link, and not from the student. */
  readonly isGiven?: boolean
  readonly busy?: Request['type'] | undefined
  /** Of the request that is under way. */
  readonly progress?: Progress | undefined
  /** The result of a lesson's check, or the results of a lab's tests so far. */
  readonly checked?: { readonly code: string; readonly results: readonly TestResult[] } | undefined
  /** The index of the lab's test that `run` belongs to. */
  readonly test: number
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

  /** The results of the code that is shown, from this visit or an earlier one. */
  get results(): readonly Result[] {
    const { checked } = this.state.value
    return checked?.code === this.code ? checked.results : readResults(this.lesson, this.code)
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

  /** The step at which the path's failure happened. A history is checked only at the end, so more steps can follow. */
  get violationStep(): number | undefined {
    const { failure } = this.state.value
    return failure && (failure.explanation?.step ?? failure.steps.length)
  }

  /** The actors that are involved in a lab's failure. A lesson has so few that all would be marked. */
  get involved(): readonly string[] {
    return (this.lesson.lab && this.state.value.failure?.explanation?.actors) || []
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
    saveDraft(this.lesson.name, draft, this.state.value.draft)
    const wasEdited = this.state.value.version === 'edited'
    this.#set({ draft, version: 'edited', warning: undefined })
    if (!wasEdited) this.#writeAddress()
  }

  discardDraft(): Promise<void> {
    discardDraft(this.lesson.name, this.state.value.draft)
    const draft = readDraft(this.lesson.name)
    this.#set({ draft })
    return this.show(draft === undefined ? 'lesson' : 'edited')
  }

  /** Takes over the draft as another tab has left it, so that typing here continues that work. */
  followOtherTabs(): void {
    const { version: shown, draft: before } = this.state.value
    const draft = readDraft(this.lesson.name)
    const showedLatest = shown === (before === undefined ? 'lesson' : 'edited')
    const latest = draft === undefined ? 'lesson' : 'edited'
    const version = showedLatest ? latest : shown
    this.#set({ draft, version })
    if (version !== shown) this.#writeAddress()
  }

  show(version: Version): Promise<void> {
    this.stop()
    this.#set({ version })
    return this.replay()
  }

  showAnswer(showsAnswer: boolean): void {
    this.#set({ showsAnswer })
  }

  async showBug(): Promise<void> {
    this.#set({ version: 'lesson', warning: undefined })
    await this.#play({ seed: '1', schedule: this.lesson.schedule ?? '', complete: true }, true)
  }

  /** Takes the same steps with the code that is shown now, as far as it offers them. */
  async replay(): Promise<void> {
    const { run: shown, failure, isGiven } = this.state.value
    const run = shown?.steps.length === this.violationStep ? failure : shown
    const { seed = '1', schedule = '' } = run ?? this.#params
    await this.#play({ seed, schedule, lenient: true, complete: run?.verdict !== undefined }, isGiven)
  }

  async restart(seed = this.state.value.run?.seed ?? '1'): Promise<void> {
    await this.#play({ seed, schedule: '' })
  }

  choose(choice: ChoiceView): void {
    if (this.canMove) this.#set({ isGiven: false })
    this.#take(choice)
  }

  /** Replaces the last step with one that a crash cuts short. */
  interrupt(choice: ChoiceView): void {
    this.#move((steps) => scheduleOf([...steps.slice(0, -1), choice]))
  }

  /**
   * Goes to the position after `count` steps of the path. During a jump it changes the target, so a slider or a held key loses no input.
   */
  jump(count: number): void {
    if (this.state.value.target !== undefined) this.#set({ target: count })
    else if (this.canMove) void this.#seek(count)
  }

  /** Undoes a step, and the grader's steps before it. */
  back(): void {
    const { run, path, target = run?.steps.length ?? 0 } = this.state.value
    if (target > 0) this.jump(1 + path.slice(0, target - 1).findLastIndex(({ isHidden }) => !isHidden))
  }

  /** Redoes a step that was undone, after the grader's steps before it, or else takes the default one. */
  step(): void {
    const { run, path, target = run?.steps.length ?? 0 } = this.state.value
    const next = path.findIndex(({ isHidden }, i) => i >= target && !isHidden)
    if (target < path.length) this.jump(next < 0 ? path.length : next + 1)
    else if (run?.choices[0]) this.#take(run.choices[0])
  }

  finish(): void {
    this.#move(() => scheduleOf(this.state.value.path), true)
  }

  /** Shows a lab's test: the violation in its failing run if the grader found one, and otherwise its start. */
  async showTest(test: number): Promise<void> {
    const { counterexample, replay } = this.results[test] ?? {}
    this.stop()
    this.#set({ test, run: undefined, runCode: undefined, path: [], failure: undefined })
    if (counterexample) await this.#showAt(counterexample.explanation?.step, counterexample, this.code, true)
    else if (replay) await this.#play({ seed: replay.seed, schedule: replay.schedule, complete: true }, true, replay.step)
    else await this.restart()
  }

  async check(): Promise<void> {
    if (this.lesson.lab) return this.#grade(this.lesson.lab)
    const { code } = this
    const { version } = this.state.value
    const failure = this.#lastFailure
    const schedules = [failure?.run.schedule, this.lesson.schedule].flatMap((schedule) => schedule || [])
    this.#set({ checked: { code, results: [] } })
    const searched = await this.#request({ type: 'check', code, schedules })
    if (!searched) return
    // The search tries these schedules with seed 1, so it can miss a failure that the student found with another.
    const isMissed = searched.outcome !== 'failed' && failure?.code === code
    const summary = 'The search did not find it, but you did.'
    const result: TestResult = isMissed ? { outcome: 'failed', summary, counterexample: failure.run } : searched
    this.#finishCheck(version, code, [result])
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
    const { run, failure, test } = this.state.value
    const { name, lab } = this.lesson
    // A lab's failure takes a whole grading to find again, so the address keeps all of its steps.
    const whole = (lab && failure) || run
    const step = whole?.schedule === run?.schedule ? undefined : String(run?.steps.length)
    return { name, test: lab?.tests[test]?.name, seed: run?.seed, step, schedule: whole?.schedule }
  }

  async #grade(lab: LabOutline): Promise<void> {
    const { code } = this
    const { version } = this.state.value
    let results: readonly TestResult[] = []
    for (const index of lab.tests.keys()) {
      this.#set({ checked: { code, results } })
      // As on the command line, each test starts in a new worker.
      this.#sandbox.stop()
      const result = await this.#request({ type: 'check', code, test: { lab, index }, schedules: [] })
      if (!result) return
      results = [...results, result]
    }
    this.#finishCheck(version, code, results)
    if (code === this.code) await this.showTest(Math.max(0, shownTest(results)))
  }

  #finishCheck(version: Version, code: string, results: readonly TestResult[]): void {
    // The answer's fix and a link's code are not the student's work.
    if (version === 'lesson' || version === 'edited') saveResults(this.lesson, code, results)
    this.#set({ checked: { code, results } })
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

  async #seek(count: number): Promise<void> {
    this.#set({ target: count })
    for (;;) {
      const { run, path, target, isGiven } = this.state.value
      if (!run || target === undefined || Math.min(target, path.length) === run.steps.length) break
      const reached = await this.#play({ seed: run.seed, schedule: scheduleOf(path.slice(0, target)) }, isGiven)
      if (!reached || this.state.value.target === target) break
    }
    this.#set({ target: undefined })
  }

  async #playAddress(): Promise<void> {
    const { seed = '1', schedule = '', step = '', hash } = this.#params
    const { warning, version } = this.state.value
    // The draft may have changed since the address was written.
    await this.#play({ seed, schedule, lenient: version === 'edited' }, hash !== undefined, /^\d+$/.test(step) ? Number(step) : undefined)
    const { run } = this.state.value
    if (hash && run && run.hash !== hash)
      this.#set({
        warning: `This run differs from the linked one (hash ${hash}). The lesson or Troupe has changed since the link was made.`,
      })
    else if (warning) this.#set({ warning })
  }

  /** Resolves with whether the run is shown. */
  async #play(position: Position, isGiven = false, step?: number): Promise<boolean> {
    const { code } = this
    const run = await this.#run(position, code)
    return run !== undefined && this.#showAt(step, run, code, isGiven)
  }

  /** Makes a run the path, and shows the position after `step` steps of it, or else its end. */
  async #showAt(step: number | undefined, whole: ModelRun, code: string, isGiven: boolean): Promise<boolean> {
    const steps = whole.steps.slice(0, step)
    const run = steps.length === whole.steps.length ? whole : await this.#run({ seed: whole.seed, schedule: scheduleOf(steps) }, code)
    if (!run) return false
    this.#showRun(whole, code, isGiven)
    if (run !== whole) this.#showRun(run, code, isGiven)
    return true
  }

  #run(position: Position, code: string): Promise<ModelRun | undefined> {
    const test = this.lesson.lab && { lab: this.lesson.lab, index: this.state.value.test }
    return this.#request({ type: 'play', code, test, position })
  }

  /** All code runs through here. Resolves with undefined if the request failed or was stopped. */
  async #request<R extends Request>(request: R): Promise<Results[R['type']] | undefined> {
    if (this.awaitsConsent) return undefined
    this.#set({ busy: request.type, progress: undefined, error: undefined, warning: undefined })
    try {
      const result = await this.#sandbox.request(request, (progress) => this.#set({ progress }))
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
    const kept = isOnPath && !run.explanation?.turningPoint ? this.state.value.failure : undefined
    const failure = kept ?? (run.verdict?.outcome === 'failed' ? run : undefined)
    this.#set({ run, runCode: code, failure, ...(!isOnPath && { path: run.steps, isGiven }) })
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
