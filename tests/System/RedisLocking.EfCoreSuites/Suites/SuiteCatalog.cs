using Microsoft.EntityFrameworkCore.BulkUpdates;
using Microsoft.EntityFrameworkCore.BulkUpdates.Inheritance;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Query.Associations.ComplexJson;
using Microsoft.EntityFrameworkCore.Query.Associations.ComplexTableSplitting;
using Microsoft.EntityFrameworkCore.Query.Associations.Navigations;
using Microsoft.EntityFrameworkCore.Query.Associations.OwnedJson;
using Microsoft.EntityFrameworkCore.Query.Associations.OwnedNavigations;
using Microsoft.EntityFrameworkCore.Query.Associations.OwnedTableSplitting;
using Microsoft.EntityFrameworkCore.Query.Inheritance;
using Microsoft.EntityFrameworkCore.TestModels.Northwind;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EfCoreSuites.Suites;

/// <summary>Lists the suites. The slowest come first, so that none of them runs alone at the end.</summary>
internal static class SuiteCatalog
{
    // For suites that build a model for each test, or whose tests load and save large graphs.
    private const int SmallSample = 12;

    // For the suites of JSON columns, whose reload has the most rules.
    private const int LargeSample = 150;

    private static readonly string[] DataTypeCapabilities = ["SupportsUnicodeToAnsiConversion", "SupportsLargeStringComparisons", "SupportsBinaryKeys"];

    public static IReadOnlyList<Suite> All { get; } =
    [
        .. GetGraphSuites(),
        .. GetModelsForGeneratedCases(),
        .. GetLoadingSuites(),
        .. GetUpdateSuites(),
        .. GetQuerySuites(),
        .. GetMappingSuites(),
        .. GetInfrastructureSuites(),
    ];

    private static Suite[] GetGraphSuites() =>
    [
        new("GraphUpdates", typeof(GraphUpdatesTestBase<>))
        {
            ChangeTracking = ChangeTrackingStrategy.Snapshot,
            TrueProperties = ["AutoDetectChanges"],
            NeedsColumnDefaults = true,
            HasGeneratedCases = true,
            MustReload = true,
        },
        new("GraphUpdatesNotify", typeof(GraphUpdatesTestBase<>))
        {
            ChangeTracking = ChangeTrackingStrategy.ChangingAndChangedNotifications,
            NeedsColumnDefaults = true,
            SampleSize = SmallSample,
        },
        new("ProxyGraphLazy", typeof(ProxyGraphUpdatesTestBase<>))
        {
            UsesLazyLoadingProxies = true,
            TrueProperties = ["DoesLazyLoading"],
            SampleSize = SmallSample,
        },
        new("ProxyGraphBoth", typeof(ProxyGraphUpdatesTestBase<>))
        {
            UsesLazyLoadingProxies = true,
            UsesChangeTrackingProxies = true,
            TrueProperties = ["DoesLazyLoading", "DoesChangeTracking"],
            SampleSize = SmallSample,
            HasGeneratedCases = true,
        },
    ];

    private static Suite[] GetModelsForGeneratedCases() =>
    [
        CreateModel("Navigations", typeof(NavigationsRelationalFixtureBase)),
        CreateModel("OwnedNavigations", typeof(OwnedNavigationsRelationalFixtureBase)),
        CreateModel("OwnedTableSplitting", typeof(OwnedTableSplittingRelationalFixtureBase)),
        CreateModel("OwnedJson", typeof(OwnedJsonRelationalFixtureBase)),
        CreateModel("ComplexJson", typeof(ComplexJsonRelationalFixtureBase)),
        CreateModel("ComplexTableSplitting", typeof(ComplexTableSplittingRelationalFixtureBase)),
        CreateModel("ComplexTypeQuery", typeof(ComplexTypeQueryRelationalFixtureBase)),
        CreateModel("Relationships", typeof(InheritanceRelationshipsQueryRelationalFixture)),
        CreateModel("RelationshipsTPT", typeof(TPTRelationshipsQueryRelationalFixture)),
        CreateModel("OptionalDependent", typeof(OptionalDependentQueryFixtureBase)),
        CreateModel("CompositeKeys", typeof(CompositeKeysQueryRelationalFixtureBase)),
    ];

    private static Suite[] GetLoadingSuites() =>
    [
        new("Find", typeof(FindTestBase<>)) { FinderName = "FindViaSetFinder" },
        new("FindNonGeneric", typeof(FindTestBase<>)) { FinderName = "FindViaNonGenericContextFinder" },
        new("Load", typeof(LoadTestBase<>)) { HasGeneratedCases = true, MustReload = true },
        new("FieldsOnlyLoad", typeof(FieldsOnlyLoadTestBase<>)),
        new("LazyLoadProxy", typeof(LazyLoadProxyRelationalTestBase<>)) { UsesLazyLoadingProxies = true, HasGeneratedCases = true },
        new("ManyToManyLoad", typeof(ManyToManyLoadTestBase<>)) { NeedsColumnDefaults = true, HasGeneratedCases = true },
        new("ManyToManyLoadProxy", typeof(ManyToManyLoadTestBase<>))
        {
            NeedsColumnDefaults = true,
            UsesLazyLoadingProxies = true,
            TrueProperties = ["ExpectLazyLoading"],
        },
    ];

    private static Suite[] GetUpdateSuites() =>
    [
        new("JsonUpdate", typeof(JsonUpdateTestBase<>))
        {
            ConfigureWarnings = warnings => warnings.Ignore(CoreEventId.AccidentalScalarCollection),
            SampleSize = LargeSample,
            MustReload = true,
        },
        new("ComplexJsonUpdate", typeof(ComplexCollectionJsonUpdateTestBase<>)) { SampleSize = LargeSample, MustReload = true },
        new("ManyToManyTracking", typeof(ManyToManyTrackingRelationalTestBase<>)) { NeedsColumnDefaults = true },
        new("ComplexTypesTracking", typeof(ComplexTypesTrackingRelationalTestBase<>)),
        new("Updates", typeof(UpdatesRelationalTestBase<>)),
        new("NonSharedUpdates", typeof(NonSharedModelUpdatesTestBase)) { SampleSize = SmallSample },
        new("StoreGenerated", typeof(StoreGeneratedTestBase<>)) { NeedsColumnDefaults = true },
        new("OptimisticConcurrency", typeof(OptimisticConcurrencyRelationalTestBase<,>), typeof(F1RelationalFixture<byte[]>)) { HasGeneratedCases = true },
        new("DataBinding", typeof(DataBindingTestBase<>), typeof(F1RelationalFixture<byte[]>)),
        new("PropertyValues", typeof(PropertyValuesRelationalTestBase<>)),
        new("BulkTPH", typeof(TPHInheritanceBulkUpdatesTestBase<>), typeof(TPHInheritanceBulkUpdatesFixture)),
        new("BulkNonShared", typeof(NonSharedModelBulkUpdatesRelationalTestBase)) { SampleSize = SmallSample },
        new("ConferencePlanner", typeof(ConferencePlannerTestBase<>)) { HasGeneratedCases = true },
        new("MusicStore", typeof(MusicStoreTestBase<>)),
    ];

    private static Suite[] GetQuerySuites() =>
    [
        new("GearsOfWar", typeof(GearsOfWarQueryRelationalTestBase<>), typeof(GearsOfWarQueryRelationalFixture)) { HasGeneratedCases = true },
        new("ManyToManyQuery", typeof(ManyToManyQueryRelationalTestBase<>), typeof(ManyToManyQueryRelationalFixture)),
        new("OwnedQuery", typeof(OwnedQueryRelationalTestBase<>)) { HasGeneratedCases = true },
        new("OwnedEntityQuery", typeof(OwnedEntityQueryRelationalTestBase)) { SampleSize = SmallSample },
        new("TPH", typeof(TPHInheritanceQueryTestBase<>)),
        new("TPT", typeof(TPTInheritanceQueryTestBase<>)),
        new("TPC", typeof(TPCInheritanceQueryTestBase<>)) { FalseProperties = ["UseGeneratedKeys"], HasGeneratedCases = true },
        new("FiltersTPH", typeof(FiltersInheritanceQueryTestBase<>), typeof(TPHInheritanceQueryFixture))
        {
            TrueProperties = ["EnableFilters"],
            HasGeneratedCases = true,
        },
        new("QueryFilters", typeof(QueryFilterFuncletizationTestBase<>), typeof(QueryFilterFuncletizationRelationalFixture)),
        new("AdHocQueryFilters", typeof(AdHocQueryFiltersQueryRelationalTestBase)) { SampleSize = SmallSample },
        CreateNorthwind("CompiledQuery", typeof(NorthwindCompiledQueryTestBase<>)),
        CreateNorthwind("ChangeTrackingQuery", typeof(NorthwindChangeTrackingQueryTestBase<>)),
        CreateNorthwind("FromSql", typeof(FromSqlQueryTestBase<>)),
        CreateNorthwind("Include", typeof(NorthwindIncludeQueryRelationalTestBase<>)) with { SampleSize = SmallSample },
    ];

    private static Suite[] GetMappingSuites() =>
    [
        new("TableSplitting", typeof(TableSplittingTestBase)) { NeedsColumnDefaults = true, SampleSize = SmallSample },
        new("EntitySplitting", typeof(EntitySplittingTestBase)),
        new("KeysWithConverters", typeof(KeysWithConvertersTestBase<>))
        {
            ConfigureWarnings = warnings => warnings.Ignore(CoreEventId.CollectionWithoutComparer, CoreEventId.MappedEntityTypeIgnoredWarning),
            SampleSize = SmallSample,
        },
        new("CustomConverters", typeof(CustomConvertersTestBase<>), typeof(CustomConvertersTestBase<>.CustomConvertersFixtureBase))
        {
            TrueProperties = [.. DataTypeCapabilities, "PreservesDateTimeKind"],
        },
        new("BuiltInDataTypes", typeof(BuiltInDataTypesTestBase<>)) { TrueProperties = DataTypeCapabilities, SampleSize = SmallSample },
        new("ValueConverters", typeof(ValueConvertersEndToEndTestBase<>)),
        new("FieldMapping", typeof(FieldMappingTestBase<>)),
        new("WithConstructors", typeof(WithConstructorsTestBase<>)),
    ];

    private static Suite[] GetInfrastructureSuites() =>
    [
        new("Transaction", typeof(TransactionTestBase<>))
        {
            NeedsSharedCache = true,
            ConfigureWarnings = warnings => warnings.Log(RelationalEventId.AmbientTransactionWarning),
        },
        new("CommandInterception", typeof(CommandInterceptionTestBase)),
        new("CommandDiagnostics", typeof(CommandInterceptionTestBase)) { TrueProperties = ["ShouldSubscribeToDiagnosticListener"], SampleSize = SmallSample },
        new("ConnectionInterception", typeof(ConnectionInterceptionTestBase)),
        new("SaveChangesInterception", typeof(SaveChangesInterceptionTestBase)),
        new("TransactionInterception", typeof(TransactionInterceptionTestBase)) { NeedsSharedCache = true },
        new("QueryExpressionInterception", typeof(QueryExpressionInterceptionTestBase)),
        new("ConcurrencyDetector", typeof(ConcurrencyDetectorEnabledRelationalTestBase<>)),
    ];

    private static Suite CreateModel(string name, Type fixtureBase) => new(name, TestBase: null, fixtureBase) { HasGeneratedCases = true };

    private static Suite CreateNorthwind(string name, Type testBase) =>
        new(name, testBase, typeof(NorthwindQueryRelationalFixture<NoopModelCustomizer>)) { ContextType = typeof(NorthwindSqliteContext) };

    private sealed class NorthwindSqliteContext(DbContextOptions options) : NorthwindRelationalContext(options);
}
