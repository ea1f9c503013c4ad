"""Tells SQLAlchemy's suite which features to test: those of SQLite."""
from sqlalchemy.testing import exclusions
from sqlalchemy.testing.requirements import SuiteRequirements

# The suite tests these only on request.
OF_SQLITE = """
    autocommit boolean_col_expressions check_constraint_reflection computed_columns
    computed_columns_reflect_persisted computed_columns_stored computed_columns_virtual
    create_table_as create_temp_table_as ctes ctes_with_update_delete date_historic
    datetime_historic datetime_literals dbapi_lastrowid emulated_lastrowid except_
    expression_server_defaults fk_constraint_option_reflection_ondelete_restrict
    fk_constraint_option_reflection_onupdate_restrict foreign_key_constraint_name_reflection
    foreign_key_constraint_option_reflection_ondelete
    foreign_key_constraint_option_reflection_onupdate index_ddl_if_exists
    indexes_check_column_order indexes_with_expressions infinity_floats
    inline_check_constraint_reflection intersect isolation_level json_type
    legacy_unconditional_json_extract mod_operator_as_percent_sign nullsordering nvarchar_types
    order_by_label_with_expression percent_schema_names precision_numerics_enotation_small
    reflect_table_options reflects_pk_names regexp_match repeated_column_foreign_keys
    repeated_remote_col_foreign_keys savepoints server_defaults skip_autocommit_rollback
    supports_bitwise_and supports_bitwise_not supports_bitwise_or supports_bitwise_shift
    table_ddl_if_exists timestamp_microseconds tuple_in unicode_ddl update_from views
    window_functions window_range window_range_numeric
""".split()
# The suite expects these, but SQLite does not have them.
NOT_OF_SQLITE = """
    implicitly_named_constraints parens_in_union_contained_select_w_limit_offset
    parens_in_union_contained_select_wo_limit_offset
""".split()
# Only a local SQLite has these. The fixtures of many other tests would fail with them.
ONLY_LOCAL = dict.fromkeys(("has_temp_table", "temp_table_names", "temp_table_reflection",
                            "temporary_views"), "needs TEMP")


class Requirements(SuiteRequirements):
    pass


for name in OF_SQLITE:
    setattr(Requirements, name, property(lambda _: exclusions.open()))
for name in NOT_OF_SQLITE:
    setattr(Requirements, name, property(lambda _: exclusions.closed()))
for name, why in ONLY_LOCAL.items():
    setattr(Requirements, name, property(
        lambda _, why=why: exclusions.skip_if(lambda config: config.db.driver == "debros", why)))
# With SQLite, a second engine would lack the attached schema.
Requirements.independent_connections = property(
    lambda _: exclusions.only_if(lambda config: config.db.driver == "debros"))
