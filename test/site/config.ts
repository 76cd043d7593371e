/** Configures VitePress to show the repository's Markdown as GitHub does. */
import { existsSync } from 'node:fs'
import { renderMermaidSVG } from 'beautiful-mermaid'
import type { MarkdownRenderer, UserConfig } from 'vitepress'
import { anchorOf } from '../../src/study/site/anchors.js'
import { pageOf, targetOf } from './pages.js'
import { readSidebar } from './sidebar.js'

/** Points each relative link at the page that shows its target, which may be a source file or a folder. */
function linkToPages(md: MarkdownRenderer): void {
  md.core.ruler.push('link-to-pages', ({ tokens, env }) => {
    for (const link of tokens.flatMap(({ children }) => children ?? []).filter(({ type }) => type === 'link_open')) {
      const href = link.attrGet('href')
      const target = targetOf(href, env.relativePath ?? '')
      if (target) link.attrSet('href', `/${pageOf(target)}${/#.*/.exec(href)?.[0] ?? ''}`)
    }
  })
}

/** VitePress compiles a page as a Vue template, which would evaluate text such as Helm's `{{ .Values }}`. */
function escapeInterpolation(md: MarkdownRenderer): void {
  for (const name of ['text', 'code_inline']) {
    const render = md.renderer.rules[name]
    md.renderer.rules[name] = (...args) => render(...args).replaceAll('{{', '&#123;&#123;')
  }
}

/** Gives the class "described" to each table whose last column is "Description", for theme.css. */
function markTables(md: MarkdownRenderer): void {
  md.renderer.rules.table_open = (tokens, index) => {
    const headEnd = tokens.findIndex(({ type }, at) => at > index && type === 'thead_close')
    const lastHead = tokens.slice(index, headEnd).findLast(({ type }) => type === 'inline')
    return `<table tabindex="0"${lastHead.content === 'Description' ? ' class="described"' : ''}>`
  }
}

/** Gives code blocks a language that the highlighter knows. */
function renameLanguages(md: MarkdownRenderer): void {
  const known: Record<string, string> = { mjs: 'js', cjs: 'js', schedule: 'text' }
  md.core.ruler.push('rename-languages', ({ tokens }) => {
    for (const token of tokens) if (token.type === 'fence') token.info = token.info.replace(/^\w+/, (name) => known[name] ?? name)
  })
}

/**
 * Repeats a node's label wherever an arrow points to it, because the renderer reads only a node's first mention. Also makes a chart that
 * runs from left to right run downwards, so that it fits the page.
 */
function adaptDiagram(source: string): string {
  if (!source.startsWith('flowchart')) return source
  const withLabel = (id: string): string => new RegExp(`\\b${id}\\[[^\\]]*\\]`).exec(source)?.[0] ?? id
  return source.replace(/^flowchart LR/, 'flowchart TB').replace(/(?<=> )\w+$/gm, withLabel)
}

/** Draws Mermaid blocks as images during the build, without the web fonts that the renderer asks for. */
function drawDiagrams(md: MarkdownRenderer): void {
  const { fence } = md.renderer.rules
  md.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]
    if (info !== 'mermaid') return fence(tokens, index, ...rest)
    const svg = renderMermaidSVG(adaptDiagram(content), { transparent: true, muted: '#52525b', padding: 8 }).replace(
      /@import url\(.*?\);/g,
      '',
    )
    const source = `data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`
    return `<p class="diagram"><img src="${source}" alt="${md.utils.escapeHtml(content)}"></p>`
  }
}

/** Search covers the manual and the README. Source files and the changelog would crowd out the pages that answer a question. */
const isSearched = (page: string): boolean => /^(docs\/(?!changelog)|README)/.test(page) && existsSync(page)

export function configFor(base: string): UserConfig {
  return {
    base,
    title: 'Troupe',
    description: 'A Kubernetes cluster in one npm package, for chaos testing, for studying concurrency, and for embedding in tests.',
    head: [['link', { rel: 'icon', href: `${base}study/icon.svg` }]],
    // links.ts checks the built site instead, because VitePress does not check anchors or the sidebar.
    ignoreDeadLinks: true,
    metaChunk: true,
    markdown: {
      anchor: { slugify: anchorOf },
      attrs: { disable: true },
      codeTransformers: [
        {
          line(node, number) {
            if (this.options.meta?.__raw?.includes('numbered')) node.properties.id = `L${number}`
          },
        },
      ],
      config: (md) => md.use(linkToPages).use(escapeInterpolation).use(markTables).use(renameLanguages).use(drawDiagrams),
    },
    // The search index is one large chunk, which loads when the search opens.
    vite: { build: { chunkSizeWarningLimit: 4000 } },
    themeConfig: {
      nav: [
        { text: 'Manual', link: '/docs/README.html' },
        { text: 'Command line', link: '/docs/reference/cli.html' },
        { text: 'Library', link: '/docs/reference/library.html' },
        // With a target, the browser loads the link. VitePress's router knows only its own pages.
        { text: 'Study site', link: '/study/', target: '_self' },
      ],
      sidebar: readSidebar(),
      outline: [2, 3],
      search: {
        provider: 'local',
        options: {
          detailedView: true,
          // VitePress sends these functions to the browser as text, so they can refer to nothing outside themselves.
          miniSearch: {
            options: {
              processTerm: (term) => (/^(a|an|the|to|of|in|from|with|how|do|i|my|can|is|s|use)$/i.test(term) ? null : term.toLowerCase()),
            },
            searchOptions: { boostDocument: (id) => (id.includes('/guides/') ? 2 : 1) },
          },
          _render: (source, env, md) => (isSearched(env.relativePath) ? md.render(source, env) : ''),
        },
      },
    },
  }
}
