import pytest

pytest.register_assert_rewrite("continuous_archive", "level_6_contents", "store_contents")
