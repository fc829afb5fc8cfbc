import type { ComponentChildren } from 'preact'
import { linkTo } from '../foundation/router.ts'

interface Props {
  readonly title: string
  /** Breadcrumb links to the parent pages. */
  readonly trail?: ComponentChildren
  /** The subtitle below the page title. */
  readonly note?: ComponentChildren
  /** The page's action buttons. */
  readonly children?: ComponentChildren
}

/** The page header with title, breadcrumbs and actions. */
export function PageHeader({ title, trail, note, children }: Props) {
  return (
    <div class="head">
      <div>
        {trail && <p class="trail">{trail}</p>}
        <h1>{title}</h1>
        {note && <p>{note}</p>}
      </div>
      {children}
    </div>
  )
}

/**
 * Breadcrumb links such as "Configs / shop". The first leads to the list page `page` and
 * is labelled `text`. The second leads to the same list filtered by the Nacos group `group`.
 * The default group has no link.
 */
export function Breadcrumbs({ page, text, group }: Record<'page' | 'text' | 'group', string>) {
  return (
    <>
      <a href={linkTo([page])}>{text}</a>
      {group !== 'DEFAULT_GROUP' && (
        <>
          {' / '}
          <a href={linkTo([page], { group })}>{group}</a>
        </>
      )}
    </>
  )
}
