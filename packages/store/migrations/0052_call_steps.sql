-- compatible: adds the time until which a durable call waits, so that retention spares its record.

ALTER TABLE "task_calls" ADD COLUMN "waits_until" timestamp(3) with time zone;
