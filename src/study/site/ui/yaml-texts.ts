/**
 * The texts of a YAML editor: its examples, and the user's own. An edit of an example adds a text, so none is ever replaced by another. They
 * can hold Secrets, so they are never stored. They outlive their page, and the browser asks before it leaves the site.
 */
import { Store } from '../../dashboard/ui/lib/store.js'
import { askBeforeLeaving } from '../../dashboard/ui/lib/unsaved.js'
import type { Example } from '../../playground/examples.js'

interface State {
  readonly own: readonly Example[]
  readonly shown: Example
}

export class YamlTexts {
  readonly state: Store<State>
  readonly #examples: readonly Example[]

  constructor(examples: readonly [Example, ...Example[]]) {
    this.#examples = examples
    this.state = new Store<State>({ own: [], shown: examples[0] })
    askBeforeLeaving(() => this.state.value.own.some(({ yaml }) => yaml.trim() !== ''))
  }

  get all(): readonly Example[] {
    return [...this.state.value.own, ...this.#examples]
  }

  get showsOwn(): boolean {
    const { own, shown } = this.state.value
    return own.includes(shown)
  }

  choose(title: string): void {
    const shown = this.all.find((one) => one.title === title)
    if (shown) this.state.set({ ...this.state.value, shown })
  }

  /** Shows the YAML that a link has applied, unless the user's own text is shown. */
  offer(yaml: string): void {
    if (this.showsOwn) return
    const shown = this.all.find((one) => one.yaml === yaml) ?? { title: 'From the link', suggestion: '', yaml }
    this.state.set({ ...this.state.value, shown })
  }

  edit(yaml: string): void {
    const { own, shown } = this.state.value
    if (this.showsOwn) {
      const edited = { ...shown, yaml }
      this.state.set({ own: own.with(own.indexOf(shown), edited), shown: edited })
    } else {
      const added = { ...shown, yaml, title: own.length === 0 ? 'Your YAML' : `Your YAML ${own.length + 1}` }
      this.state.set({ own: [...own, added], shown: added })
    }
  }
}
