# The web UI in a browser.
set(layer web)
warren_test(web_ui PYTEST . RELEASED PROPERTIES PROCESSORS 2 COST 1100)
