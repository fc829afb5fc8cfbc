import { useState } from 'preact/hooks'
import type { RuleJson } from '../../../api/rules.ts'
import { me, namespaceLabel } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { readOnlyReason, toastOnError } from '../../components/error-toast.ts'
import { Panel } from '../../components/panel.tsx'
import { Time } from '../../components/time.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { isPhone } from '../../foundation/is-mobile.ts'
import { linkTo } from '../../foundation/router.ts'
import { confirmAndEndRule, describeEffect, describeSubject } from './end-rule.ts'
import { dayAndTime, describeAuthor } from './other-drains.ts'
import { ruleTexts } from './rule-texts.ts'
import { hostTexts } from './texts.ts'

const POLL_MS = 10_000
/** The panel begins with this many rules, so that the hosts below it stay in view. */
const NEWEST_COUNT = 5

/** Lists the drains and overrides of one host, or of all. It is hidden without any. */
export function RulesPanel({ ip }: { readonly ip?: string }) {
  const texts = ruleTexts()
  const [showsAll, setShowsAll] = useState(false)
  const { value, refetch } = useQuery('GET /rules', { ip }, ({ subject }) => subject === 'instance')
  // Poll, because a rule without an instance causes no change event.
  usePolling(refetch, POLL_MS)
  if (value === undefined || value.count === 0) return null
  const { count, rules } = value
  const shown = showsAll ? rules : rules.slice(0, NEWEST_COUNT)
  const showAll = shown.length < rules.length && (
    <Button
      variant="small plain"
      text={texts.showAll(rules.length)}
      onClick={() => setShowsAll(true)}
    />
  )
  return (
    <Panel title={texts.title} end={showAll}>
      <VirtualTable
        caption={texts.title}
        heads={[
          texts.subject,
          [texts.effect, 'narrow'],
          [texts.madeBy, 'narrow'],
          [texts.ends, 'narrow'],
          [texts.action, 'hidden'],
        ]}
        items={shown}
        keyOf={(rule) => JSON.stringify(rule)}
        isHigh={() => true}
        row={(rule) => <Row rule={rule} refetch={refetch} />}
      />
      {showsAll && count > rules.length && (
        <p class="foot">{hostTexts().onlyFirst(rules.length)}</p>
      )}
    </Panel>
  )
}

function Row({ rule, refetch }: { readonly rule: RuleJson; readonly refetch: () => void }) {
  const effect = describeEffect(rule)
  const origin = (
    <>
      {describeAuthor(rule)}{' '}
      <small class="faint">
        <Time at={rule.at} withClock />
      </small>
    </>
  )
  const ends = listEnds(rule).map((end) => <div key={end}>{end}</div>)
  return (
    <tr>
      <td class="long tall">
        <a class="name" href={linkTo(['hosts', rule.ip])}>
          {describeSubject(rule)}
        </a>
        <span class="tag-list">
          {listTags(rule).map((tag) => (
            <span key={tag} class="tag long">
              {tag}
            </span>
          ))}
        </span>
        {/* On phones these have no columns of their own. */}
        {isPhone.value && (
          <div class="quiet">
            <div>{effect}</div>
            <div>
              {ruleTexts().madeByLabel}
              {origin}
            </div>
            {listEnds(rule).map((end) => (
              <div key={end}>
                {ruleTexts().endsLabel}
                {end}
              </div>
            ))}
          </div>
        )}
      </td>
      <td class="narrow long">{effect}</td>
      <td class="narrow long">{origin}</td>
      <td class="narrow quiet">{ends}</td>
      <td class="num nowrap">
        <Button
          variant="small plain"
          text={ruleTexts().end}
          disabledReason={readOnlyReason(mayEnd(rule))}
          ignoresSecondClick
          onClick={() => toastOnError(confirmAndEndRule(rule)).then(refetch)}
        />
      </td>
    </tr>
  )
}

/** Says which services a host's rule covers, or where the service of an address is. */
function listTags({ port, cluster = 'DEFAULT', services, exempt }: RuleJson): readonly string[] {
  const { wholeHost, except } = ruleTexts()
  if (port === undefined) {
    const scopes = services.map(({ namespace, group, name }) => `${namespace}:${group}:${name}`)
    return [
      ...(scopes.includes('*:*:*') ? [wholeHost] : scopes),
      ...(exempt ? [except(exempt)] : []),
    ]
  }
  return services.flatMap(({ namespace, group }) => [
    ...(namespace === 'public' ? [] : [namespaceLabel(namespace)]),
    ...(group === 'DEFAULT_GROUP' ? [] : [group]),
    ...(cluster === 'DEFAULT' ? [] : [cluster]),
  ])
}

function listEnds(rule: RuleJson): readonly string[] {
  const texts = ruleTexts()
  const { until, vacantUntil, endsWithRegistration, endsWithRestart } = rule
  const ends = [
    until && texts.endsAt(dayAndTime(until)),
    vacantUntil && texts.endsIfVacant(dayAndTime(vacantUntil)),
    endsWithRegistration && texts.endsWithRegistration,
    endsWithRestart && texts.endsWithRestart,
  ].filter((end) => end !== undefined)
  return ends.length > 0 ? ends : [texts.endsByHand]
}

/** The namespace of a rule without an instance may no longer be listed. The server then decides. */
function mayEnd({ port, services: [service] }: RuleJson): boolean {
  const all = me.value?.namespaces ?? []
  const own = port === undefined ? undefined : all.find(({ id }) => id === service?.namespace)
  return (own ? [own] : all).some(({ mayWriteServices }) => mayWriteServices)
}
