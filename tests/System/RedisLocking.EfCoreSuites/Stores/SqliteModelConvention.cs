using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites.Stores;

/// <summary>Adapts the models of the fixtures to SQLite.</summary>
internal sealed class SqliteModelConvention(Suite suite, KeyCounter keys) : IConventionSetPlugin, IModelInitializedConvention, IModelFinalizingConvention
{
    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        conventionSet.ModelInitializedConventions.Add(this);
        conventionSet.ModelFinalizingConventions.Insert(0, this);
        return conventionSet;
    }

    public void ProcessModelInitialized(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context)
    {
        if (suite.ChangeTracking is { } strategy)
            ((IMutableModel)modelBuilder.Metadata).SetChangeTrackingStrategy(strategy);
    }

    public void ProcessModelFinalizing(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context)
    {
        foreach (var type in ((IMutableModel)modelBuilder.Metadata).GetEntityTypes().ToList())
        {
            IgnoreNestedCollections(type);
            foreach (var property in type.GetDeclaredProperties().ToList())
            {
                if (IsGeneratedPartOfKey(type, property))
                    property.SetValueGeneratorFactory((_, _) => keys);
                if (suite.NeedsColumnDefaults && FindExpectedDefault(type.ShortName(), property) is { } value)
                    property.SetDefaultValue(value);
            }
        }
    }

    // Relational providers can't map a collection of primitive collections.
    private static void IgnoreNestedCollections(IMutableEntityType type)
    {
        foreach (var property in type.ClrType.GetProperties().Where(property => HasSuffix(property.Name, "CollectionCollection")))
        {
            type.RemoveProperty(property.Name);
            type.AddIgnored(property.Name);
        }
    }

    private static bool IsGeneratedPartOfKey(IMutableEntityType type, IMutableProperty property)
    {
        var isPartOfCompositeKey = property.IsPrimaryKey() && type.FindPrimaryKey()!.Properties.Count > 1;
        var isGeneratedInteger = property.ValueGenerated == ValueGenerated.OnAdd && property.ClrType == typeof(int);
        return isPartOfCompositeKey && isGeneratedInteger && !property.IsForeignKey() && !type.IsMappedToJson();
    }

    // Returns the value that the tests expect the database to generate for a column.
    private static object? FindExpectedDefault(string typeName, IMutableProperty property) => (typeName, property.Name) switch
    {
        (_, "Payload") when property.ClrType == typeof(string) => "Generated",
        (_, "Payload") when property.ClrType == typeof(DateTime) => new DateTime(2020, 1, 1),
        (_, "Computed") when property.ClrType == typeof(int) => 1,
        ("Anais", var name) when name.StartsWith("On", StringComparison.Ordinal) => "Rabbit",
        ("Gumball", var name) => FindGumballDefault(name),
        ("SomethingOfCategoryA", "CategoryId") => 1,
        ("SomethingOfCategoryB", "CategoryId") => 2,
        (_, var name) when HasSuffix(name, "TrueDefault") => true,
        (_, var name) when HasSuffix(name, "FalseDefault") => false,
        (_, var name) when HasSuffix(name, "NonZeroDefault") => -1,
        (_, var name) when HasSuffix(name, "ZeroDefault") => 0,
        _ => null,
    };

    private static string? FindGumballDefault(string name)
    {
        var isIdentity = name.Contains("Identity", StringComparison.Ordinal);
        var isComputed = name.Contains("Computed", StringComparison.Ordinal);
        if (!isIdentity && !isComputed)
            return null;
        if (HasSuffix(name, "BeforeSave"))
            return isIdentity ? "Doughnut Sheriff" : "Carmen";
        if (HasSuffix(name, "AfterSave"))
            return isIdentity ? "Anton" : "Tina Rex";
        return isIdentity ? "Banana Joe" : "Alan";
    }

    private static bool HasSuffix(string name, string suffix) => name.EndsWith(suffix, StringComparison.Ordinal);
}
