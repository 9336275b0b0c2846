-- compatible: changes nothing.

SELECT 1;
