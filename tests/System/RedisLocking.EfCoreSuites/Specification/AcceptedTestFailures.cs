using System.Data.Common;
using RedisLocking.EfCoreSuites.Generated;
using RedisLocking.EfCoreSuites.Results;

namespace RedisLocking.EfCoreSuites.Specification;

/// <summary>Lists the specification tests that fail with the fence for an accepted reason.</summary>
internal static class AcceptedTestFailures
{
    private static readonly DifferenceKind ObservedReload = new(
        "The test observes the reload's query",
        "The test counts compiled queries, or has an interceptor that expects only its own query.");

    private static readonly DifferenceKind EarlierConflict = new(
        "The library reports a conflict before EF Core",
        "It throws a subclass of DbUpdateConcurrencyException. The test requires the exact type, or EF Core's log event for the conflict.");

    private static readonly DifferenceKind CurrentRow = new(
        "The test expects an outdated entity",
        "The test relies on a tracked value or collection that differs from the database. Find under a new lock corrects it.");

    private static readonly DifferenceKind CompletedCollection = new(
        "A partly loaded collection is completed",
        "After Query().Include of the inverse navigation, EF Core marks a many-to-many collection as loaded although it lacks rows. The reload adds them.");

    private static readonly DifferenceKind MovedJsonObject = new(
        "A JSON object from before the lock is moved to a new owner",
        "The loaded value of its column can no longer be compared with the database, so the save reports a conflict.");

    private static readonly DifferenceKind InvalidTransaction = new(
        "The transaction can't run commands",
        "The test passes a transaction of another connection, or a wrapper that SQLite rejects. Under a lock, the fence is the first to send a command.");

    private static readonly DifferenceKind SuppressedCompletion = new(
        "An interceptor suppresses a commit or a rollback",
        "The test continues to use the transaction. The library treats it as complete and disposes it, even without a lock.");

    /// <summary>Returns the kind of an accepted difference, or null.</summary>
    public static DifferenceKind? FindKind(SpecificationDifference difference) => difference.Suite switch
    {
        "CommandInterception" or "CommandDiagnostics" or "QueryExpressionInterception" when IsInterceptedFind(difference) => ObservedReload,
        "AdHocQueryFilters" when difference is { Method: "Named_query_filters_caching", HasNewLocks: true } => ObservedReload,
        "ManyToManyLoad" or "ManyToManyLoadProxy" when IncludesInverseCollection(difference) => CompletedCollection,
        "StoreGenerated" or "TableSplitting" when ExpectsValueThatIsNotStored(difference) => CurrentRow,
        "GraphUpdates" or "GraphUpdatesNotify" or "ProxyGraphLazy" or "ProxyGraphBoth" when IsRejectedReplacement(difference) =>
            AcceptedOutcomes.ReplacedOneToOne,
        "JsonUpdate" when IsRejectedJsonMove(difference) => MovedJsonObject,
        "OptimisticConcurrency" => FindConcurrencyKind(difference),
        "Transaction" or "TransactionInterception" => FindTransactionKind(difference),
        _ => null,
    };

    private static bool IsInterceptedFind(SpecificationDifference difference) =>
        difference.Mode == TestMode.NewLocksWithFind && difference.Method.Contains("_query", StringComparison.Ordinal);

    private static bool IncludesInverseCollection(SpecificationDifference difference) =>
        difference.HasNewLocks && difference.Method is
            "Load_collection_using_Query_with_Include_for_inverse" or
            "Load_collection_using_Query_with_Include_for_inverse_unidirectional" or
            "Load_collection_using_Query_with_Include_for_same_collection";

    private static bool ExpectsValueThatIsNotStored(SpecificationDifference difference) =>
        difference.Mode == TestMode.NewLocksWithFind && difference.Method is
            "Can_use_optional_dependents_with_shared_concurrency_tokens" or
            "Identity_property_on_Modified_entity_is_not_included_in_update_when_not_modified" or
            "Always_identity_property_on_Modified_entity_is_not_included_in_the_update_when_not_modified";

    private static bool IsRejectedReplacement(SpecificationDifference difference) => difference is
    {
        Method: "Save_changed_optional_one_to_one_with_alternate_key_in_store",
        HasNewLocks: true,
        Failure: DbUpdateConcurrencyException,
    };

    private static bool IsRejectedJsonMove(SpecificationDifference difference) => difference is
    {
        Method: "Replace_json_reference_root_preserves_nested_owned_entities_in_memory",
        HasNewLocks: true,
        Failure: DbUpdateConcurrencyException,
    };

    // The exception is checked too, because these tests fail in another way if a conflicting save succeeds.
    private static DifferenceKind? FindConcurrencyKind(SpecificationDifference difference)
    {
        if (!difference.HasNewLocks)
            return null;

        var hasThrownSubclass = difference.Failure.Message.Contains("StaleEntityException", StringComparison.Ordinal);
        var lacksLogEvent = difference.Failure is InvalidOperationException;
        return difference.Method switch
        {
            "Nullable_client_side_concurrency_token_can_be_used" or "Property_entry_original_value_is_set" when hasThrownSubclass => EarlierConflict,
            "Concurrency_issue_where_the_FK_is_the_concurrency_token_can_be_handled" or
            "Deleting_then_updating_the_same_entity_results_in_DbUpdateConcurrencyException" or
            "Deleting_then_updating_the_same_entity_results_in_DbUpdateConcurrencyException_which_can_be_resolved_with_store_values"
                when lacksLogEvent => EarlierConflict,
            "Attempting_to_add_same_relationship_twice_for_many_to_many_results_in_independent_association_exception"
                when difference.Mode == TestMode.NewLocksWithFind => CurrentRow,
            _ => null,
        };
    }

    private static DifferenceKind? FindTransactionKind(SpecificationDifference difference) => difference.Method switch
    {
        "Intercept_Commit_to_suppress" or "Intercept_Rollback_to_suppress" when difference.Failure is InvalidOperationException => SuppressedCompletion,
        "Intercept_BeginTransaction_to_wrap" or "Intercept_UseTransaction_to_wrap" or "Intercept_connection_with_multiple_interceptors"
            when difference is { Mode: TestMode.OneLock, Failure: InvalidCastException } => InvalidTransaction,
        "UseTransaction_throws_if_mismatched_connection"
            when difference is { Mode: TestMode.OneLock, Failure.InnerException: DbException } => InvalidTransaction,
        _ => null,
    };
}
