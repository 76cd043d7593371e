/** The first page: the lessons and labs as a course, in the order of their catalogs. */
import type { ComponentChildren } from 'preact'
import { Badge } from '../../dashboard/ui/components/basics.js'
import { href } from '../../dashboard/ui/lib/router.js'
import { useStore } from '../../dashboard/ui/lib/store.js'
import { pagesOf, type Site, type SiteLesson } from '../protocol.js'
import { readDraft } from './drafts.js'
import { Markdown, splitLead } from './markdown.js'
import { progressOf } from './progress.js'
import { otherTabs } from './storage.js'

/** The link to a lesson. It opens the student's edited version, if there is one. */
export const lessonHref = (name: string): string => href('lesson', { name, use: readDraft(name) === undefined ? undefined : 'edited' })

export function LessonList({ site }: { site: Site }) {
  const { own, lessons, labs } = site
  useStore(otherTabs)
  return (
    <div class="home">
      <header>
        <h2>Cause the bug. Then fix it.</h2>
        <p>
          Each lesson is a small distributed program with one mistake. You play the network: deliver messages in any order, drop them and
          crash actors until something breaks. Then edit the code, and let the model checker try to break it again. In a lab, you write the
          protocol and a grader plays the network.
        </p>
        <Continue pages={pagesOf(site)} />
      </header>
      <Lessons title="Course lessons" lessons={own} />
      <div class="course">
        <Lessons title={own.length > 0 ? 'More lessons' : 'Lessons'} lessons={lessons}>
          First, find and fix one bug in each.
        </Lessons>
        <Lessons title="Labs" lessons={labs}>
          Then write whole protocols. <a href={href('api')}>What your code can call</a>
        </Lessons>
      </div>
      <section aria-label="Watch Troupe's own code">
        <h3>Watch Troupe's own code</h3>
        <div class="tiles">
          <a class="card tile wide" href={href('raft')}>
            <strong>A Raft election in slow motion</strong>
            <p>See terms, votes, timers and logs. Drop a message, cut off the leader, or force a split vote.</p>
          </a>
          <a class="card tile wide" href={href('supervision')}>
            <strong>A supervisor at work</strong>
            <p>Crash a worker, and watch its supervisor restart it, back off, and finally escalate.</p>
          </a>
          <a class="card tile wide" href={href('cluster')}>
            <strong>A whole Kubernetes cluster</strong>
            <p>Apply YAML and watch the controllers react. Kill one, ask why a pod exists, and rewind.</p>
          </a>
        </div>
      </section>
      <a class="card tile wide" href={href('check')}>
        <strong>What will go wrong with your manifests?</strong>
        <p>Paste YAML, and learn whether a rollout stalls, a drain blocks or a lost zone takes your service down.</p>
      </a>
      <footer class="muted small">
        Everything runs in this browser. <a href="licenses.txt">Licences</a>
      </footer>
    </div>
  )
}

/** Links to the first lesson or lab that has not been passed. */
function Continue({ pages }: { pages: readonly SiteLesson[] }) {
  const remaining = pages.filter((lesson) => !progressOf(lesson).passed)
  const passed = pages.length - remaining.length
  const [next] = remaining
  return (
    <p class="row">
      {next && (
        <a class="next" href={lessonHref(next.name)}>
          {passed === 0 ? 'Start the course' : `Continue: ${next.title}`}
        </a>
      )}
      {passed > 0 && (
        <output aria-label="Progress">
          {passed} of {pages.length} passed
        </output>
      )}
    </p>
  )
}

function Status({ lesson }: { lesson: SiteLesson }) {
  const { passed, score } = progressOf(lesson)
  if (passed === 'now') return <Badge tone="ok">Passed</Badge>
  const isEdited = readDraft(lesson.name) !== undefined
  return (
    <>
      {passed === 'earlier' && <Badge tone="ok">An earlier version passed</Badge>}{' '}
      {score ? <Badge tone="warn">{score}</Badge> : isEdited && <Badge tone="accent">Edited</Badge>}
    </>
  )
}

function Lessons({ title, lessons, children }: { title: string; lessons: readonly SiteLesson[]; children?: ComponentChildren }) {
  if (lessons.length === 0) return null
  return (
    <section aria-label={title}>
      <h3>
        {title} <span class="muted">{children}</span>
      </h3>
      <ol class="card syllabus">
        {lessons.map((lesson) => (
          <li key={lesson.name}>
            <a href={lessonHref(lesson.name)}>
              <strong>
                {lesson.title} <Status lesson={lesson} />
              </strong>
              <Markdown text={splitLead(lesson.question)[0]} />
            </a>
          </li>
        ))}
      </ol>
    </section>
  )
}
