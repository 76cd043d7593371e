/** Shows the package's manual. The address is #/manual?page=PATH&at=ANCHOR. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Empty } from '../../dashboard/ui/components/basics.js'
import { href, useRoute } from '../../dashboard/ui/lib/router.js'
import { anchorOf } from '../anchors.js'
import type { Manual } from '../protocol.js'
import { Markdown, RelativeLinks } from './markdown.js'

const indexPage = 'docs/README.md'

export function ManualPage({ manual }: { manual: Manual }) {
  const route = useRoute()
  const { page = indexPage, at } = route.params
  const article = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    const headings = [...(article.current?.querySelectorAll('h3') ?? [])]
    document.title = `${headings[0]?.textContent ?? page} · Troupe study`
    const target = headings.find(({ textContent }) => anchorOf(textContent ?? '') === at)
    if (target) target.scrollIntoView()
    else article.current?.parentElement?.scrollTo(0, 0)
  }, [route])
  const text = Object.hasOwn(manual, page) ? manual[page] : undefined
  if (text === undefined) return <Empty title="No such page">The manual has no page "{page}".</Empty>
  return (
    <article ref={article} class="card reference">
      <RelativeLinks.Provider value={(link) => addressOf(link, page, manual)}>
        <Markdown key={page} text={page.endsWith('.md') ? withoutComments(text) : asCodeBlock(page, text)} />
      </RelativeLinks.Provider>
    </article>
  )
}

const withoutComments = (markdown: string): string => markdown.replace(/^<!--.*-->$/gm, '')

function asCodeBlock(path: string, code: string): string {
  const fence = '`'.repeat(10)
  return `# ${path}\n\n${fence}\n${code.trimEnd()}\n${fence}`
}

/** Undefined if the package lacks the link's target, as it does the source code. */
function addressOf(link: string, from: string, manual: Manual): string | undefined {
  const [path = '', at] = link.split('#')
  const target = new URL(path.replaceAll(':', '%3A'), `file:///${from}`).pathname.slice(1)
  const page = [target, `${target.replace(/\/$/, '')}/README.md`].find((one) => Object.hasOwn(manual, one))
  return page && href('manual', { page, at })
}
