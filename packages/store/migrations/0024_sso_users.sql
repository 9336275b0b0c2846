-- compatible: adds three nullable columns and an index. Schedulers of the previous version treat SSO users as users
-- whose password nobody knows.

ALTER TABLE "users" ADD COLUMN "sso_issuer" text;--> statement-breakpoint
ALTER TABLE "users" ADD COLUMN "sso_subject" text;--> statement-breakpoint
ALTER TABLE "users" ADD COLUMN "sso_granted_at" timestamp(3) with time zone;--> statement-breakpoint
CREATE UNIQUE INDEX "users_sso_key" ON "users" USING btree ("sso_issuer","sso_subject");
