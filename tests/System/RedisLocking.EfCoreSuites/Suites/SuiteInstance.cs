using System.Reflection;
using RedisLocking.EfCoreSuites.Stores;
using Xunit;

namespace RedisLocking.EfCoreSuites.Suites;

/// <summary>Represents a suite's fixture with its seeded databases, and the concrete subclass of its test class.</summary>
internal sealed class SuiteInstance
{
    private readonly Suite _suite;
    private readonly Lazy<Type> _testType;

    private SuiteInstance(Suite suite, SqliteStoreFactory stores)
    {
        _suite = suite;
        Stores = stores;

        var members = new SuiteMembers(suite, this);
        Fixture = Activator.CreateInstance(CreateFixtureType(members))!;
        _testType = new Lazy<Type>(() => SubclassEmitter.Emit($"{suite.Name}Test", GetClosedTestBase(), members.FindBody));
    }

    public SqliteStoreFactory Stores { get; }

    public object Fixture { get; }

    public Type TestType => _testType.Value;

    /// <summary>Creates and seeds the databases, and remembers their content for <see cref="SqliteStoreFactory.RestoreSnapshots"/>.</summary>
    public static async Task<SuiteInstance> StartAsync(Suite suite, SqliteStoreFactory stores)
    {
        var instance = new SuiteInstance(suite, stores);
        if (instance.Fixture is IAsyncLifetime lifetime)
            await lifetime.InitializeAsync();

        stores.TakeSnapshots();
        return instance;
    }

    public object CreateTest()
    {
        var constructor = GetLongestConstructor(TestType);
        var arguments = constructor.GetParameters().Select(parameter => parameter.ParameterType == typeof(ITestOutputHelper) ? new NoOutput() : Fixture);
        return constructor.Invoke([.. arguments]);
    }

    // The fixtures declare this method with different return types, and share no interface for it.
    public DbContext CreateContext()
    {
        var method = Fixture.GetType().GetMethods().First(method => method.Name == nameof(CreateContext) && method.GetParameters().Length == 0);
        return (DbContext)method.Invoke(Fixture, parameters: null)!;
    }

    private static ConstructorInfo GetLongestConstructor(Type type) => type
        .GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
        .MaxBy(constructor => constructor.GetParameters().Length)!;

    // A generic test class constrains its first type parameter to the fixture. Any other test class receives the fixture in its constructor.
    private static Type GetRequiredFixture(Type testBase) => testBase.IsGenericTypeDefinition
        ? testBase.GetGenericArguments()[0].BaseType!
        : GetLongestConstructor(testBase).GetParameters()[0].ParameterType;

    private Type CreateFixtureType(SuiteMembers members)
    {
        var fixtureBase = _suite.FixtureBase ?? GetRequiredFixture(_suite.TestBase!);
        if (fixtureBase == typeof(NonSharedFixture))
            return fixtureBase;

        var parent = fixtureBase.ContainsGenericParameters ? fixtureBase.GetGenericTypeDefinition() : fixtureBase;
        return SubclassEmitter.Emit($"{_suite.Name}Fixture", parent, members.FindBody);
    }

    // The first type parameter of a test class is its fixture, and any others are the type arguments of that fixture.
    private Type GetClosedTestBase()
    {
        var testBase = _suite.TestBase!;
        if (!testBase.IsGenericTypeDefinition)
            return testBase;

        Type[] arguments = [Fixture.GetType(), .. _suite.FixtureBase?.GenericTypeArguments ?? []];
        return testBase.MakeGenericType(arguments[..testBase.GetGenericArguments().Length]);
    }

    private sealed class NoOutput : ITestOutputHelper
    {
        public string Output => "";

        public void Write(string message)
        {
        }

        public void Write(string format, params object[] args)
        {
        }

        public void WriteLine(string message)
        {
        }

        public void WriteLine(string format, params object[] args)
        {
        }
    }
}
