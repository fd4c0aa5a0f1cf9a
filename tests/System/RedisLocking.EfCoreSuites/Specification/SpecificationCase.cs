using System.Reflection;
using RedisLocking.EfCoreSuites.Suites;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace RedisLocking.EfCoreSuites.Specification;

/// <summary>Represents a fact, or one row of a theory.</summary>
internal sealed class SpecificationCase(MethodInfo method, object?[] row)
{
    public string MethodName => method.Name;

    public string Name { get; } = $"{method.Name}({string.Join(", ", row)})";

    public static List<SpecificationCase> Discover(Type testType) =>
    [
        .. from method in testType.GetMethods()
           where IsTest(method, testType)
           from row in GetRows(method)
           select new SpecificationCase(method, row),
    ];

    /// <summary>Runs the test on a new instance of its class, as xunit does.</summary>
    /// <param name="instance">The suite.</param>
    /// <param name="runBody">Runs the test method, for example under a lock.</param>
    public async Task RunAsync(SuiteInstance instance, Func<Func<Task>, Task> runBody)
    {
        var test = instance.CreateTest();
        var lifetime = test as IAsyncLifetime;
        if (lifetime is not null)
            await lifetime.InitializeAsync();

        try
        {
            await runBody(() => InvokeAsync(test));
        }
        finally
        {
            if (lifetime is not null)
                await lifetime.DisposeAsync();
            (test as IDisposable)?.Dispose();
        }
    }

    // An abstract test has an empty emitted body. Check_all_tests_overridden checks a provider's source code.
    private static bool IsTest(MethodInfo method, Type testType)
    {
        var canRun = method.DeclaringType != testType && !method.IsGenericMethod && method.Name != "Check_all_tests_overridden";
        return canRun && method.GetCustomAttributes<FactAttribute>().FirstOrDefault() is { Skip: null };
    }

    // The suites create their rows synchronously, and none of them needs to be disposed.
    private static IEnumerable<object?[]> GetRows(MethodInfo method)
    {
        if (!method.GetCustomAttributes<TheoryAttribute>().Any())
            return [[]];

        return ExtensibilityPointFactory.GetMethodDataAttributes(method)
            .SelectMany(data => data.GetData(method, new DisposalTracker()).AsTask().GetAwaiter().GetResult())
            .Select(row => row.GetData());
    }

    private async Task InvokeAsync(object test)
    {
        var omittedArguments = method.GetParameters().Skip(row.Length).Select(parameter => parameter.DefaultValue);
        var result = method.Invoke(test, BindingFlags.DoNotWrapExceptions, binder: null, [.. row, .. omittedArguments], culture: null);
        if (result is Task task)
            await task;
    }
}
