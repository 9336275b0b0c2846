-- compatible: adds the tags and notes of runs. They are deleted with their run, also by the previous release.

CREATE TABLE "run_tags" (
	"run_id" uuid NOT NULL,
	"tag" text NOT NULL,
	CONSTRAINT "run_tags_pkey" PRIMARY KEY("run_id","tag")
);

CREATE TABLE "run_notes" (
	"run_id" uuid PRIMARY KEY NOT NULL,
	"text" text NOT NULL,
	"written_by" text NOT NULL,
	"written_at" timestamp(3) with time zone NOT NULL
);

CREATE INDEX "run_tags_by_tag" ON "run_tags" USING btree ("tag","run_id");
ALTER TABLE "run_tags" ADD CONSTRAINT "run_tags_run_id_runs_id_fk" FOREIGN KEY ("run_id") REFERENCES "runs"("id") ON DELETE cascade ON UPDATE no action;
ALTER TABLE "run_notes" ADD CONSTRAINT "run_notes_run_id_runs_id_fk" FOREIGN KEY ("run_id") REFERENCES "runs"("id") ON DELETE cascade ON UPDATE no action;
