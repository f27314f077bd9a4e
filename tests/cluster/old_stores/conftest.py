import pytest

pytest.register_assert_rewrite("continuous_archive", "store_contents")
