import { useEffect, useId, useState } from 'preact/hooks'
import { me } from '../api/me.ts'
import { Icon } from '../components/icon.tsx'
import { fallbackSearchLink, useSearchHits, type SearchHit } from './search-results.ts'
import { isPhone } from '../foundation/is-mobile.ts'
import { shellTexts } from '../foundation/texts.ts'

/** Typing pause before searching, to avoid a request per keystroke. */
const DEBOUNCE_MS = 200

/** The global search box for names, addresses, metadata and DNS lookups. */
export function SearchBox() {
  const texts = shellTexts()
  const id = useId()
  const [text, setText] = useState('')
  const [search, setSearch] = useState('')
  const [index, setIndex] = useState(0)
  const [isOpen, setOpen] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setSearch(text.trim()), DEBOUNCE_MS)
    return () => clearTimeout(timer)
  }, [text])
  const hits = useSearchHits(search)
  const isShown = isOpen && text !== ''
  const close = (): void => {
    setText('')
    setOpen(false)
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step !== undefined) {
      event.preventDefault()
      setIndex((index + step + hits.length) % hits.length)
    } else if (event.key === 'Enter' && text !== '') {
      // The typed text may be newer than the results.
      const selected = search === text.trim() ? hits[index] : undefined
      const isCurrent = selected !== undefined && selected.isEarlier !== true
      location.hash = isCurrent ? selected.href : fallbackSearchLink(text.trim())
      close()
    }
  }
  return (
    <div class="find" role="search">
      <Icon name="search" />
      <input
        data-key="/"
        type="text"
        role="combobox"
        aria-autocomplete="list"
        aria-expanded={isShown}
        aria-controls={isShown ? id : undefined}
        aria-activedescendant={isShown ? `${id}${index}` : undefined}
        autocomplete="off"
        spellcheck={false}
        aria-label={texts.search(me.value?.zone ?? 'nacos')}
        placeholder={isPhone.value ? texts.searchShort : texts.search(me.value?.zone ?? 'nacos')}
        value={text}
        onInput={({ currentTarget }) => {
          setText(currentTarget.value)
          setOpen(true)
          setIndex(0)
        }}
        onKeyDown={onKeyDown}
        onBlur={() => setOpen(false)}
      />
      <kbd>/</kbd>
      {isShown && <List id={id} hits={hits} activeIndex={index} onChoose={close} />}
    </div>
  )
}

interface ListProps {
  readonly id: string
  readonly hits: readonly SearchHit[]
  /** The index of the result that Enter opens. */
  readonly activeIndex: number
  readonly onChoose: () => void
}

function reveal(option: HTMLElement | null): void {
  const list = option?.parentElement
  if (option === null || !list) return
  const bottom = option.offsetTop + option.offsetHeight - list.clientHeight
  list.scrollTop = Math.min(option.offsetTop, Math.max(list.scrollTop, bottom))
}

function List({ id, hits, activeIndex, onChoose }: ListProps) {
  return (
    <ul
      id={id}
      class="find-out"
      role="listbox"
      aria-label={shellTexts().search(me.value?.zone ?? 'nacos')}
    >
      {hits.map(({ href, icon, name, what }, i) => (
        <li
          key={href + icon}
          id={`${id}${i}`}
          ref={i === activeIndex ? reveal : null}
          role="option"
          aria-selected={i === activeIndex}
          // Use `mousedown`, which fires before the input blurs and the list closes.
          onMouseDown={() => {
            location.hash = href
            onChoose()
          }}
        >
          <Icon name={icon} />
          <span>{name}</span>
          <small>{what}</small>
        </li>
      ))}
    </ul>
  )
}
