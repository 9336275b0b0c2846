-- compatible: it rewrites times that only release 0.1 could read, in forms that every later release reads.

-- That release took a date and time as a cron expression that is due once. It becomes an interval whose first due
-- time is that one, and which ends there.
UPDATE schedules s SET
	spec = '{"every": "1d"}',
	anchor_at = once.due_at - interval '24 hours',
	end_at = least(s.end_at, once.due_at),
	version = s.version + 1
FROM (SELECT id, coalesce(next_due_at, last_due_at, anchor_at) AS due_at FROM schedules) once
WHERE once.id = s.id AND s.spec ->> 'cron' LIKE '%:%';

-- It also fired when either day field matched, even if one was a star with a step. Later releases require both then, which
-- may never happen. A range with the same step keeps the meaning. A schedule that a later release has changed or started
-- has the later meaning already, and stays as it is.
UPDATE schedules s SET
	spec = jsonb_set(s.spec, '{cron}', to_jsonb(concat_ws(' ',
		cron.fields[1], cron.fields[2], regexp_replace(cron.fields[3], '^[*?]', '1-31'),
		cron.fields[4], regexp_replace(cron.fields[5], '^[*?]', '0-6')
	))),
	version = s.version + 1
FROM (SELECT id, regexp_split_to_array(btrim(spec ->> 'cron'), '\s+') AS fields FROM schedules) cron, schema_migrations later
WHERE cron.id = s.id AND later.name = '0011_resubmitted_documents' AND s.anchor_at < later.applied_at
	AND cardinality(cron.fields) = 5 AND cron.fields[3] NOT IN ('*', '?') AND cron.fields[5] NOT IN ('*', '?')
	AND (cron.fields[3] ~ '^[*?]' OR cron.fields[5] ~ '^[*?]')
	AND NOT EXISTS (
		SELECT FROM schedule_firings f WHERE f.schedule_id = s.id AND f.created_at > later.applied_at AND f.state = 'started'
	);
