-- compatible: adds a column with a default. Models are pinned as before until a team is made private.

ALTER TABLE "teams" ADD COLUMN "is_private" boolean DEFAULT false NOT NULL;
--> statement-breakpoint
CREATE OR REPLACE FUNCTION pin_models_again() RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
	NEW.datasets := NEW.datasets || coalesce((
		SELECT jsonb_object_agg(k, CASE
			-- A private team may have taken the name while the run waited.
			WHEN (
				SELECT t.is_private AND t.name <> (SELECT d.team FROM dags d WHERE d.id = NEW.dag_id)
				FROM teams t WHERE t.name = (SELECT m.team FROM models m WHERE m.name = pin ->> 'name')
			) THEN '{"problem": "belonged to a private team"}'::jsonb
			ELSE pin
		END)
		FROM jsonb_object_keys(NEW.datasets) k, pin_model(substr(k, length('model:') + 1)) pin WHERE k LIKE 'model:%'
	), '{}');
	RETURN NEW;
END
$$;
