-- compatible: a new table
CREATE TABLE "drift_counts" (
	"name" text NOT NULL,
	"version" integer NOT NULL,
	"slice" integer NOT NULL,
	"writer" uuid NOT NULL,
	"counts" jsonb NOT NULL,
	CONSTRAINT "drift_counts_pkey" PRIMARY KEY("name","version","slice","writer")
);

ALTER TABLE "drift_counts" ADD CONSTRAINT "drift_counts_version_fk" FOREIGN KEY ("name","version") REFERENCES "model_versions"("name","version") ON DELETE cascade ON UPDATE no action;
CREATE INDEX "drift_counts_by_slice" ON "drift_counts" USING btree ("slice");