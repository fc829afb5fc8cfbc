import type { Changes } from '../../api/answers.ts'
import { useAnswer } from '../../api/use-answer.ts'
import { linkTo, namespaceId } from '../../frame/address.ts'
import { Feed } from '../../parts/feed.tsx'
import { feedTexts } from '../../parts/feed-texts.ts'
import { Panel } from '../../parts/panel.tsx'
import { Shown } from '../../parts/shown.tsx'
import { clusterTexts } from './texts.ts'

const SHOWN_MAX = 6
/** Changes of all subjects; those of members are among them. */
const LOOKED_AT = 1_000

/** When members were silent, and when they came back. */
export function Happened() {
  const texts = clusterTexts()
  const asked = useAnswer<Changes>(
    'cairn/v1/changes',
    { namespaceId: namespaceId.value, limit: LOOKED_AT },
    ({ subject }) => subject === 'member',
  )
  return (
    <Panel title={texts.happened} link={[feedTexts().all, linkTo(['changes'], { what: 'member' })]}>
      <Shown asked={asked}>
        {({ changes }) => {
          const ofMembers = changes.filter(({ subject }) => subject === 'member')
          return ofMembers.length === 0 ? (
            <p class="inset quiet">{texts.nothingHappened}</p>
          ) : (
            <Feed changes={ofMembers} isNamed max={SHOWN_MAX} />
          )
        }}
      </Shown>
    </Panel>
  )
}
