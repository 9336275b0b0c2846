-- compatible: a data set records how its file was read. Schedulers of the version before leave the column empty.

ALTER TABLE "datasets" ADD COLUMN "reading" jsonb;
