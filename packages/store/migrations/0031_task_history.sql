-- compatible: adds the tables of the task history.
select 1;
