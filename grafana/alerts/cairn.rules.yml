# Prometheus alert rules for a job named "cairn". `cairn prometheus rules` prints them with your job
# name and runbook address. A job is one server or one cluster.
#
# "critical" means that users are affected now, or will be after one more failure. A rule stays
# silent while another one names the cause, so that an incident has one critical alert.
groups:
  # One group, because the alerts must see the series that the same evaluation recorded.
  - name: cairn
    interval: 15s
    rules:
      # A member that cannot use etcd while others can. Its view of the cluster does not count.
      - record: cairn:cut_off
        expr: cairn_store_reachable == 0 and on (job) max by (job) (cairn_store_reachable) == 1
      # No member can write, and neither lost data nor a full etcd is the cause.
      - record: cairn:no_quorum
        expr: |
          max by (job) (cairn_store_reachable) == 0
            unless on (job) cairn_problem_delay_seconds{problem=~"data_lost|etcd_full"}
      # Most members cannot reach this one. The value is the number of further failures tolerated.
      - record: cairn:member_down
        expr: |
          0 * (
            count by (job, member) (cairn_cluster_problems{problem="member_down"} > 0 unless on (job, instance) cairn:cut_off)
              / on (job) group_left count by (job) (cairn_cluster_tolerated_failures unless on (job, instance) cairn:cut_off)
              > 0.5
          ) + on (job) group_left min by (job) (cairn_cluster_tolerated_failures unless on (job, instance) cairn:cut_off)
      # At least half of the members report the service's own name down.
      - record: cairn:service_down
        expr: avg without (instance) (cairn_service_down unless on (job, instance) cairn:cut_off) >= 0.5
      # Another alert names the reason why this service cannot answer.
      - record: cairn:service_explained
        expr: |
          max by (job, namespace, group, service) (
            cairn_role_conflicts{kind="contested"} > 0
              or cairn_name_status{reason="roles_unknown"} and on (job) cairn:no_quorum
          )
      # The alerts that were firing when the last server stopped responding. Without this, a restart
      # or crash would report the services as recovered.
      - record: cairn:held
        expr: |
          max without (alertstate, severity) (ALERTS{job="cairn", alertstate="firing"})
            and on (job) max by (job) (up{job="cairn"}) == 0
      # A server that keeps crashing may report nothing, so its starts count too.
      - record: cairn:crash_loop
        expr: |
          max by (job, instance) (
            max_over_time(cairn_server_problems{problem="crash_loop"}[5m]) > 0
          )
      - record: cairn:disk_full
        expr: max by (job, instance) (cairn_storage_full == 1 or cairn_server_problems{problem="disk_full"} > 0)
      # The share of SERVFAIL among each member's responses.
      - record: cairn:dns_servfail:ratio
        expr: |
          sum by (job, instance) (rate(cairn_dns_responses_total{rcode="SERVFAIL"}[2m]))
            / sum by (job, instance) (rate(cairn_dns_responses_total[2m]))
            unless on (job, instance) (cairn:cut_off or cairn:crash_loop)

      # Services
      - alert: CairnServiceDown
        expr: |
          cairn:service_down unless on (job, namespace, group, service) cairn:service_explained
            or cairn:held{alertname="CairnServiceDown"}
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: &name_down >-
            {{ with $labels.extra_name }}The name {{ . }} of {{ end }}{{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} is down
            {{- with printf "topk(1, count by (reason) (cairn_name_status{job=%q,namespace=%q,group=%q,service=%q,extra_name=%q,status='down'}))"
            $labels.job $labels.namespace $labels.group $labels.service $labels.extra_name | query }}:
            {{- $reason := . | first | label "reason" }}
            {{- if eq $reason "all_unhealthy" }} all instances are unhealthy
            {{- else if eq $reason "never_healthy" }} no instance has passed its first check
            {{- else if eq $reason "expired" }} the last instance stopped sending heartbeats
            {{- else if eq $reason "in_demand" }} all instances are gone, but clients still use the name
            {{- else if eq $reason "only_zero_share" }} the split gives 0% to the only healthy instances
            {{- else if eq $reason "no_primary" }} no server is confirmed as the primary
            {{- else if eq $reason "primary_drained" }} the primary is drained or disabled
            {{- else if eq $reason "no_replica" }} no healthy server is confirmed as a replica
            {{- else if eq $reason "contested" }} several servers claim to be the primary
            {{- else if eq $reason "only_superseded" }} only a superseded primary runs
            {{- else if eq $reason "roles_unknown" }} this member does not know the database roles
            {{- else if eq $reason "down_at_source" }} a bridge's source returns no healthy instance for the name
            {{- else if eq $reason "no_match" }} the route matches no instance
            {{- else if eq $reason "no_address" }} no healthy instance has a valid address or host name
            {{- else }} {{ $reason }}{{ end }}{{ end }}.
            {{- range printf "count by (subject) (cairn_service_problems{job=%q,namespace=%q,group=%q,service=%q,problem='host_down'})"
            $labels.job $labels.namespace $labels.group $labels.service | query | sortByLabel "subject" }}
            Host {{ . | label "subject" }} has no healthy instance left.{{ end }}
          runbook_url: docs/operations/alerts.md#cairnservicedown
      - alert: CairnExtraNameDown
        expr: |
          sum without (instance, status, reason) (cairn_name_status{extra_name!="", status="down"} unless on (job, instance) cairn:cut_off)
            / sum without (instance, status, reason) (cairn_name_status unless on (job, instance) cairn:cut_off) >= 0.5
            unless on (job, namespace, group, service) (cairn:service_down or cairn:service_explained)
            or cairn:held{alertname="CairnExtraNameDown"}
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: *name_down
          runbook_url: docs/operations/alerts.md#cairnextranamedown
      - alert: CairnUnnamedServicesDown
        expr: ceil(quantile without (instance, health) (0.5, cairn_services_omitted{health="down"})) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Services that are down and not named in the metrics: {{ $value }}.'
          runbook_url: docs/operations/alerts.md#cairnunnamedservicesdown
      - alert: CairnContestedPrimary
        expr: |
          max by (job, namespace, group, service) (cairn_role_conflicts{kind="contested"}) > 0
            or cairn:held{alertname="CairnContestedPrimary"}
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} has a contested primary.
            DNS returns none of the rivals until you decide with cairn primary.
          runbook_url: docs/operations/alerts.md#cairncontestedprimary
      - alert: CairnSupersededPrimary
        # It does not start during an outage of the service, and an outage does not resolve it.
        expr: |
          max by (job, namespace, group, service) (cairn_role_conflicts{kind="superseded"}) > 0
            unless on (job, namespace, group, service) (
              (cairn:service_down or cairn:service_explained)
                unless on (job, namespace, group, service) ALERTS{alertname="CairnSupersededPrimary", alertstate="firing"}
            )
            or cairn:held{alertname="CairnSupersededPrimary"}
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: >-
            A former primary of {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} accepts writes again.
            DNS does not return it.
          runbook_url: docs/operations/alerts.md#cairnsupersededprimary
      - alert: CairnPrimaryUnconfirmed
        expr: |
          max by (job, namespace, group, service) (cairn_primary_unconfirmed) > 0
            or cairn:held{alertname="CairnPrimaryUnconfirmed"}
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: >-
            The primary of {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }}
            rejects the login of its health check or has no free connection. A failover would go unseen.
          runbook_url: docs/operations/alerts.md#cairnprimaryunconfirmed
      - alert: CairnHostDown
        # If a name is down, the alert of that name has the host in its summary.
        expr: |
          count by (job, subject) (max without (instance) (cairn_service_problems{problem="host_down"}))
            unless on (job, subject) (cairn_service_problems and on (job, namespace, group, service) cairn_name_status{status="down"})
            or cairn:held{alertname="CairnHostDown"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Host {{ $labels.subject }} has no healthy instance left. Other hosts still serve its services.'
          runbook_url: docs/operations/alerts.md#cairnhostdown
      - alert: CairnServiceDegraded
        # The subject is the instance that has been unhealthy for longest, so a rolling release keeps restarting the ten minutes.
        expr: |
          max without (instance) (cairn_service_degraded unless on (job, instance) cairn:cut_off)
            unless on (job, namespace, group, service) cairn_service_problems{problem="host_down"}
            unless on (job, namespace, group, service, subject) cairn_service_problems
            or cairn:held{alertname="CairnServiceDegraded"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} is degraded:
            {{- if $labels.subject }} the instance {{ $labels.subject }} is unhealthy
            {{- else if eq $labels.reason "below_min_healthy" }} fewer healthy instances get traffic than min_healthy requires
            {{- else if eq $labels.reason "site_on_canary" }} a canary gets all lookups of a site
            {{- else if eq $labels.reason "fallback" }} a fallback step of the route answers
            {{- else if eq $labels.reason "zero_share" }} a version that the split gives 0% gets all lookups
            {{- else if eq $labels.reason "standby" }} only standbys answer
            {{- else if eq $labels.reason "remote" }} only instances of another data centre answer
            {{- else }} {{ $labels.reason }}{{ end }}.
            cairn why gives the cause.
          runbook_url: docs/operations/alerts.md#cairnservicedegraded
      - alert: CairnServiceDrained
        expr: |
          sum without (instance, status, reason) (cairn_name_status{extra_name="", reason="drained"})
            / sum without (instance, status, reason) (cairn_name_status) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            All instances of {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} are drained or disabled.
          runbook_url: docs/operations/alerts.md#cairnservicedrained
      - alert: CairnSiteUnserved
        expr: |
          max by (job, namespace, group, service) (
            sum without (instance, status, reason) (cairn_name_status{reason="site_unserved"})
              / sum without (instance, status, reason) (cairn_name_status)
          ) > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            The clients of a site get no healthy instance of {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }}.
          runbook_url: docs/operations/alerts.md#cairnsiteunserved
      - alert: CairnManyUnhealthy
        expr: |
          min by (job, namespace) (
            sum by (job, instance, namespace) (cairn_instances{state="unhealthy"})
              / sum by (job, instance, namespace) (cairn_instances{state=~"healthy|unhealthy"})
              and sum by (job, instance, namespace) (cairn_instances) >= 10
          ) > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the instances in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} are unhealthy.
          runbook_url: docs/operations/alerts.md#cairnmanyunhealthy
      - alert: CairnChecksCutOff
        expr: |
          max by (job) (cairn_checks_cut_off unless on (job, instance) cairn:cut_off) == 1
            unless on (job) cairn:no_quorum
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: >-
            Health checks from
            {{ range $i, $s := printf "cairn_checks_cut_off{job=%q} == 1" $labels.job | query | sortByLabel "instance" }}
            {{- if $i }}, {{ end }}{{ $s | label "instance" }}{{ end }}
            time out on all hosts. The network may be lost.
          runbook_url: docs/operations/alerts.md#cairncheckscutoff
      - alert: CairnClientsCutOff
        expr: cairn_clients_cut_off == 1 unless on (job, instance) cairn:cut_off
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: 'Most clients of {{ $labels.instance }} stopped sending heartbeats and are unreachable. The server may have lost its network.'
          runbook_url: docs/operations/alerts.md#cairnclientscutoff
      - alert: CairnChecksLate
        expr: max by (job, namespace) (cairn_check_late_services) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            Health checks in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }} run late.
            DNS follows the instances slowly.
          runbook_url: docs/operations/alerts.md#cairncheckslate
      - alert: CairnRolesUnknown
        expr: cairn_roles_unknown > 0 unless on (job, instance) cairn:cut_off unless on (job) cairn:no_quorum
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} answers SERVFAIL for the role routes of {{ $value }} services.'
          runbook_url: docs/operations/alerts.md#cairnrolesunknown
      - alert: CairnInstanceCertificateExpiring
        expr: min by (job, namespace, group, service) (cairn_check_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: >-
            A certificate of {{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }}
            expires in {{ $value | humanizeDuration }}.
          runbook_url: docs/operations/alerts.md#cairninstancecertificateexpiring
      - alert: CairnBridgeCut
        expr: cairn_bridge_cut_seconds > 60
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot reach the remote registry of bridge {{ $labels.bridge }}.'
          runbook_url: docs/operations/alerts.md#cairnbridgecut
      - alert: CairnBridgeMissing
        expr: cairn_bridge_missing_services > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Bridge {{ $labels.bridge }} on {{ $labels.instance }} could not fully import or export {{ $value }} services.'
          runbook_url: docs/operations/alerts.md#cairnbridgemissing

      # Servers and the cluster
      - alert: CairnDown
        # A whole cluster is one alert. CairnMemberDead names a member that the others miss too.
        expr: |
          (
            up{job="cairn"} == 0
              and on (job) (max by (job) (up{job="cairn"}) == 1 or count by (job) (up{job="cairn"}) == 1)
              unless on (job) count by (job) (up{job="cairn"} == 0) <= count by (job) (cairn:member_down)
              unless on (job) cairn:no_quorum
          )
            or on (job) max by (job) (up{job="cairn"}) == 0
            or absent(up{job="cairn"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            Prometheus cannot scrape {{ or $labels.instance "any server" }} in job {{ $labels.job }}.
            Either Cairn is down and answers no DNS queries, or it refuses Prometheus' key.
          runbook_url: docs/operations/alerts.md#cairndown
      - alert: CairnCrashLoop
        expr: cairn:crash_loop
        labels: { severity: critical }
        annotations:
          summary: 'Cairn keeps crashing on {{ $labels.instance }}. Its clients get no answer during each restart.'
          runbook_url: docs/operations/alerts.md#cairncrashloop
      - alert: CairnDnsFailing
        expr: max by (job, instance) (cairn_server_problems{problem="dns_failing"}) > 0 unless on (job, instance) cairn_dns_worker_age_seconds > 15
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'DNS queries to {{ $labels.instance }} get no response.'
          runbook_url: docs/operations/alerts.md#cairndnsfailing
      - alert: CairnRequestsFailing
        expr: max by (job, instance) (cairn_server_problems{problem=~"requests_failing|forwarding_failing"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Requests to {{ $labels.instance }} keep failing for a reason on that server.'
          runbook_url: docs/operations/alerts.md#cairnrequestsfailing
      - alert: CairnMemberDead
        # It does not start while the quorum is lost or the alert of writes_stalled fires, and neither resolves it.
        expr: |
          cairn:member_down unless on (job) cairn:no_quorum
            unless on (job) ALERTS{problem="writes_stalled", alertstate="firing"}
            or cairn:member_down and on (job, member) ALERTS{alertname="CairnMemberDead", alertstate="firing"}
        for: 1m
        labels: { severity: '{{ if ge $value 1.0 }}warning{{ else }}critical{{ end }}' }
        annotations:
          summary: 'Member {{ $labels.member }} of {{ $labels.job }} is unreachable. Further failures tolerated: {{ $value }}.'
          runbook_url: docs/operations/alerts.md#cairnmemberdead
      - alert: CairnNoMajority
        expr: cairn:no_quorum
        for: 30s
        labels: { severity: critical, problem: no_quorum }
        annotations:
          summary: >-
            {{ $labels.job }} has lost its quorum and rejects writes to configs and persistent instances.
            Database names can return SERVFAIL. Unreachable:
            {{ range $i, $s := printf "count by (member) (cairn_cluster_problems{job=%q,problem=~'no_quorum|member_down',member!=''})" $labels.job | query | sortByLabel "member" }}
            {{- if $i }}, {{ end }}{{ $s | label "member" }}{{ end }}.
          runbook_url: docs/operations/alerts.md#cairnnomajority
      - alert: CairnMemberCannotWrite
        # It stays silent for a member that is cut off from its peers too, if CairnMemberDead is critical.
        expr: |
          cairn:cut_off
            unless on (job) cairn_problem_delay_seconds{problem=~"data_lost|etcd_full"}
            unless on (job, instance) (cairn_cluster_problems{problem="member_down"} > 0 and on (job) cairn:member_down == 0
              and on (job, instance) cairn_cluster_problems{problem="no_quorum"} > 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot use etcd, so it rejects writes to configs and persistent instances.'
          runbook_url: docs/operations/alerts.md#cairnmembercannotwrite
      - alert: CairnEtcdDown
        # The alert of writes_stalled keeps it from starting, but does not resolve it.
        expr: |
          min by (job, member) (
            (cairn_cluster_problems{problem="etcd_down"} > 0 unless on (job, instance) cairn:cut_off)
              * on (job, instance) group_left cairn_cluster_tolerated_failures
          )
            unless on (job) cairn:no_quorum
            unless on (job, member) (cairn_cluster_problems{problem="etcd_down"}
              and on (job) ALERTS{problem="writes_stalled", alertstate="firing"}
              unless on (job, member) ALERTS{alertname="CairnEtcdDown", alertstate="firing"})
            unless on (job, member) cairn:member_down
            unless on (job, member) label_replace(cairn:disk_full, "member", "$1", "instance", "(.+)")
        for: 1m
        labels: { severity: '{{ if ge $value 1.0 }}warning{{ else }}critical{{ end }}' }
        annotations:
          summary: 'etcd on member {{ $labels.member }} is down. Further failures tolerated: {{ $value }}.'
          runbook_url: docs/operations/alerts.md#cairnetcddown
      - alert: CairnFloatingAddressUnheld
        # A lost quorum does not explain it, because a member holds the address even then.
        expr: max by (job) (cairn_cluster_problems{problem="floating_address_unheld"} unless on (job, instance) cairn:cut_off) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'No member of {{ $labels.job }} holds the floating address, so DNS queries to it fail.'
          runbook_url: docs/operations/alerts.md#cairnfloatingaddressunheld
      - alert: CairnEtcdCertificateExpiring
        expr: max by (job, member) (cairn_cluster_problems{problem="certificate_expiring", subject="etcd"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of etcd on {{ $labels.member }} expires within 30 days.'
          runbook_url: docs/operations/alerts.md#cairnetcdcertificateexpiring
      - alert: CairnClusterChangeUnfinished
        expr: max by (job, problem) (cairn_cluster_problems{problem=~"versions_differ|etcd_versions_apart|two_members|etcd_learner|ca_key_missing|ca_replacement_unfinished"}) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: >-
            A change of the cluster is unfinished in job {{ $labels.job }}:
            {{- if eq $labels.problem "versions_differ" }} the members run different versions
            {{- else if eq $labels.problem "etcd_versions_apart" }} the versions of etcd are too far apart
            {{- else if eq $labels.problem "two_members" }} two members tolerate no failure
            {{- else if eq $labels.problem "etcd_learner" }} a new member does not vote yet
            {{- else if eq $labels.problem "ca_key_missing" }} a member lacks the CA key
            {{- else if eq $labels.problem "ca_replacement_unfinished" }} the old CA is still trusted
            {{- else }} {{ $labels.problem }}{{ end }}.
          runbook_url: docs/operations/alerts.md#cairnclusterchangeunfinished
      - alert: CairnFloatingAddressAtRisk
        expr: |
          max by (job, problem, member) (
            cairn_cluster_problems{problem=~"floating_address_shared|keepalived_down"} unless on (job, instance) cairn:cut_off
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The floating address of {{ $labels.job }} is at risk: {{ $labels.member }}
            {{ if eq $labels.problem "keepalived_down" }}does not run keepalived{{ else }}is one of several holders{{ end }}.
          runbook_url: docs/operations/alerts.md#cairnfloatingaddressatrisk
      - alert: CairnPeerCertificateEnds
        # Cairn judges the expiry, because a short-lived certificate is always close to it.
        expr: max by (job, member) (cairn_cluster_problems{problem="certificate_expiring", subject="cluster.cert"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of member {{ $labels.member }} expires soon.'
          runbook_url: docs/operations/alerts.md#cairnpeercertificateends
      - alert: CairnRaftLag
        expr: cairn_raft_lag > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'etcd on {{ $labels.instance }} is {{ $value }} Raft entries behind.'
          runbook_url: docs/operations/alerts.md#cairnraftlag
      - alert: CairnMembersSplit
        expr: |
          max by (job) (cairn_distro_records{state="known"})
            * 0.98 - 10
            > min by (job) (cairn_distro_records{state="known"})
            unless on (job) (cairn:member_down or cairn:no_quorum)
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: 'The members of {{ $labels.job }} report different numbers of ephemeral instances.'
          runbook_url: docs/operations/alerts.md#cairnmemberssplit
      - alert: CairnPeerLost
        expr: |
          cairn_peer_connections == 0
            unless on (job, instance) cairn:cut_off
            unless on (job) cairn:no_quorum
            unless on (job, peer) label_replace(cairn:member_down, "peer", "$1", "member", "(.+)")
            unless on (job, instance) label_replace(cairn:member_down, "instance", "$1", "member", "(.+)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no connection to member {{ $labels.peer }}.'
          runbook_url: docs/operations/alerts.md#cairnpeerlost
      - alert: CairnPeerMessagesDropped
        expr: rate(cairn_peer_dropped_total{cause="full"}[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is dropping messages to member {{ $labels.peer }}.'
          runbook_url: docs/operations/alerts.md#cairnpeermessagesdropped

      # DNS
      - alert: CairnForwardingDown
        expr: max by (job, subject) (cairn_server_problems{problem="forwarding_down"} unless on (job, instance) cairn:cut_off) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The upstream DNS server {{ $labels.subject }} is down, and no other is left. Forwarded names get stale answers or fail.'
          runbook_url: docs/operations/alerts.md#cairnforwardingdown
      - alert: CairnDnsServfail
        expr: max by (job) (cairn:dns_servfail:ratio) > 0.01 unless on (job) (cairn:no_quorum or cairn_server_problems{problem="forwarding_down"} > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            Up to {{ $value | humanizePercentage }} of the DNS responses from
            {{ range $i, $s := printf "cairn:dns_servfail:ratio{job=%q} > 0.01" $labels.job | query | sortByLabel "instance" }}
            {{- if $i }}, {{ end }}{{ $s | label "instance" }}{{ end }} are SERVFAIL.
          runbook_url: docs/operations/alerts.md#cairndnsservfail
      - alert: CairnDnsWorkerSilent
        expr: max by (job, instance) (cairn_dns_worker_age_seconds) > 15
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'A DNS worker on {{ $labels.instance }} has been unresponsive for {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairndnsworkersilent
      - alert: CairnDnsSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (rate(cairn_dns_request_duration_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'DNS on {{ $labels.instance }} is slow: the 99th percentile latency is {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairndnsslow
      - alert: CairnDnsPublishLate
        expr: cairn_dns_publish_lag_seconds > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'DNS on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind the registry.'
          runbook_url: docs/operations/alerts.md#cairndnspublishlate
      - alert: CairnDnsSendFails
        expr: rate(cairn_dns_dropped_total{cause="send"}[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is failing to send {{ $value | humanize }} DNS responses per second.'
          runbook_url: docs/operations/alerts.md#cairndnssendfails
      - alert: CairnDnsTcpRefused
        expr: rate(cairn_dns_tcp_refused_total[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is closing {{ $value | humanize }} DNS connections per second because a connection limit was reached.'
          runbook_url: docs/operations/alerts.md#cairndnstcprefused
      - alert: CairnZoneBroken
        expr: cairn_zone_errors > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The zone file for {{ $labels.zone }} on {{ $labels.instance }} has {{ $value }} errors and was not loaded.'
          runbook_url: docs/operations/alerts.md#cairnzonebroken
      - alert: CairnNameCollision
        expr: max by (job) (cairn_dns_name_collisions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} services have a DNS name that another service already uses.'
          runbook_url: docs/operations/alerts.md#cairnnamecollision

      # Limits and storage
      - alert: CairnRegistrationsRefused
        expr: |
          count by (job) (
            cairn_dns_table_full == 1
              or cairn_registry_memory_bytes{state="used"} >= ignoring (state) cairn_registry_memory_bytes{state="max"}
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} rejects new services and instances because a memory limit was reached.'
          runbook_url: docs/operations/alerts.md#cairnregistrationsrefused
      - alert: CairnDiskFull
        expr: |
          cairn:disk_full
            or sum by (job, instance) (increase(cairn_storage_writes_total{result="full"}[5m])) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk on {{ $labels.instance }} is full, so that server cannot store changes.'
          runbook_url: docs/operations/alerts.md#cairndiskfull
      - alert: CairnDnsTableFull
        expr: |
          cairn_dns_table_bytes{state="used"}
            / ignoring (state) cairn_dns_table_bytes{state="reserved"} > 0.7
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The DNS table on {{ $labels.instance }} is {{ $value | humanizePercentage }} full.'
          runbook_url: docs/operations/alerts.md#cairndnstablefull
      - alert: CairnConfigsFull
        expr: sum by (job, instance, limit) (increase(cairn_config_refused_total{limit!="size"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is rejecting new configs because the {{ $labels.limit }} limit was reached.'
          runbook_url: docs/operations/alerts.md#cairnconfigsfull
      - alert: CairnConfigHistoryShort
        expr: increase(cairn_config_history_removed_total{limit="bytes"}[1d]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The config history on {{ $labels.instance }} is full, so old versions are being deleted early.'
          runbook_url: docs/operations/alerts.md#cairnconfighistoryshort
      - alert: CairnEntriesUnreadable
        expr: cairn_storage_unreadable_entries > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} skipped {{ $value }} stored entries that it cannot read.'
          runbook_url: docs/operations/alerts.md#cairnentriesunreadable
      - alert: CairnBackupFailed
        expr: |
          increase(cairn_backups_total{result="failed"}[1d]) > 0
            or on (job, instance) max by (job, instance) (cairn_server_problems{problem="backup_overdue"}) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A scheduled backup failed on {{ $labels.instance }}.'
          runbook_url: docs/operations/alerts.md#cairnbackupfailed

      # Access, webhooks and the process
      - alert: CairnCertificateExpiring
        expr: cairn_tls_certificate_expiry_timestamp_seconds{setting!="cluster.cert"} - time() < 14 * 86400 > 0
        labels: { severity: warning }
        annotations:
          summary: 'The certificate {{ $labels.setting }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairncertificateexpiring
      - alert: CairnOpen
        expr: cairn_open == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Authentication is disabled on {{ $labels.instance }}, so anyone who can reach it has full access.'
          runbook_url: docs/operations/alerts.md#cairnopen
      - alert: CairnClientsRefused
        expr: sum by (job, instance, front, reason) (rate(cairn_refused_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.instance }} keeps denying requests that have
            {{- if eq $labels.reason "none" }} no credentials
            {{- else if eq $labels.reason "wrong_password" }} a wrong password
            {{- else if eq $labels.reason "invalid" }} an invalid token or key
            {{- else if eq $labels.reason "expired" }} an expired token
            {{- else if eq $labels.reason "no_right" }} no permission
            {{- else if eq $labels.reason "no_tls" }} no TLS
            {{- else }} {{ $labels.reason }}{{ end }}.
          runbook_url: docs/operations/alerts.md#cairnclientsrefused
      - alert: CairnKeysEnd
        expr: max by (job) (cairn_keys_ending) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} API keys expire within 14 days.'
          runbook_url: docs/operations/alerts.md#cairnkeysend
      - alert: CairnMessagesFail
        expr: |
          sum by (job, hook) (increase(cairn_notify_messages_total{result="failed"}[30m])) > 0
            unless sum by (job, hook) (increase(cairn_notify_messages_total{result="sent"}[30m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Deliveries to webhook {{ $labels.hook }} are failing.'
          runbook_url: docs/operations/alerts.md#cairnmessagesfail
      - alert: CairnHttpErrors
        expr: |
          sum by (job, instance) (rate(cairn_http_requests_total{code=~"5..",code!="501"}[5m]))
            / sum by (job, instance) (rate(cairn_http_requests_total[5m])) > 0.01
            unless on (job, instance) cairn_server_problems{problem="requests_failing"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of HTTP requests to {{ $labels.instance }} are failing with a server error.'
          runbook_url: docs/operations/alerts.md#cairnhttperrors
      - alert: CairnEventLoopBlocked
        expr: cairn_eventloop_delay_seconds{quantile="0.99"} > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The main thread on {{ $labels.instance }} is overloaded, which delays requests by {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairneventloopblocked
      - alert: CairnStalls
        expr: increase(cairn_lease_stalled_seconds_total[10m]) > 5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} was paused for {{ $value | humanizeDuration }} in the last 10 minutes.'
          runbook_url: docs/operations/alerts.md#cairnstalls
      - alert: CairnLogDropping
        expr: increase(cairn_log_dropped_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} dropped {{ $value | humanize }} log lines.'
          runbook_url: docs/operations/alerts.md#cairnlogdropping

      # All other problems of cairn status. The server exports one series for each that is present. Its
      # labels have the problem's severity and summary, and its value is the delay of the alert.
      # A problem with the scope "job" is one alert, however many members report it.
      - record: cairn:problem_delay
        expr: |
          max by (job, problem_area, problem, severity, subject, namespace, group, service) (cairn_problem_delay_seconds{problem_area="service"})
            or max by (job, problem_area, problem, severity, subject, member) (cairn_problem_delay_seconds{problem_area="cluster"})
            or max by (job, problem_area, problem, severity, subject) (cairn_problem_delay_seconds{problem_area="server", problem_scope="job"})
            or max by (job, problem_area, problem, severity, subject, instance) (cairn_problem_delay_seconds{problem_scope="server"})
      # The time since which each problem has been present. It replaces "for", which is fixed for a rule.
      # It starts again if Prometheus has been stopped for over five minutes.
      - record: cairn:problem_since
        expr: cairn:problem_since and cairn:problem_delay or 0 * cairn:problem_delay + time()
      - alert: CairnServiceProblem
        expr: time() - cairn:problem_since{problem_area="service"} >= cairn:problem_delay
        annotations:
          summary: >-
            {{ printf "cairn_problem_delay_seconds{job=%q,problem=%q,subject=%q,namespace=%q,group=%q,service=%q}"
            $labels.job $labels.problem $labels.subject $labels.namespace $labels.group $labels.service | query
            | first | label "summary" | reReplaceAll "{job}" $labels.job }}
          runbook_url: docs/operations/alerts.md#{{ $labels.problem }}
      - alert: CairnServerProblem
        expr: time() - cairn:problem_since{problem_area="server"} >= cairn:problem_delay
        annotations:
          summary: >-
            {{ printf "cairn_problem_delay_seconds{job=%q,problem=%q,subject=%q}" $labels.job $labels.problem $labels.subject | query
            | first | label "summary" | reReplaceAll "{job}" $labels.job | reReplaceAll "{instance}" $labels.instance }}
          runbook_url: docs/operations/alerts.md#{{ $labels.problem }}
      - alert: CairnClusterProblem
        expr: time() - cairn:problem_since{problem_area="cluster"} >= cairn:problem_delay
        annotations:
          summary: >-
            {{ printf "cairn_problem_delay_seconds{job=%q,problem=%q,subject=%q,member=%q}" $labels.job $labels.problem $labels.subject $labels.member | query
            | first | label "summary" | reReplaceAll "{job}" $labels.job }}
          runbook_url: docs/operations/alerts.md#{{ $labels.problem }}
