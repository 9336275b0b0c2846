"""What the trainers share beyond reading a training set."""
