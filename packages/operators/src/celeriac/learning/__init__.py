"""What the trainers share: training sets, the course of a fit, and the estimators that models store."""
