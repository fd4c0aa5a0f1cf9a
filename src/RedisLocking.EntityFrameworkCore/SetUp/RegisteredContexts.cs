using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Inspects the application's context types without creating them, because a constructor might migrate a database.</summary>
internal static class RegisteredContexts
{
    public static IEnumerable<Type> FindTypes(IServiceCollection services) => services
        .Select(FindContextType)
        .OfType<Type>()
        .Where(type => type != typeof(DbContext) && !type.IsAbstract)
        .Distinct();

    public static DatabaseIdentity FindDatabase(IServiceCollection services, IServiceProvider root, IServiceProvider scope, Type contextType)
    {
        try
        {
            var options = TemporaryContexts.TryCreateOptions(services, root, contextType)
                ?? scope.GetService(typeof(DbContextOptions<>).MakeGenericType(contextType));
            return options is DbContextOptions found ? DatabaseIdentity.From(found) : DatabaseIdentity.Unknown;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The options might need a request, for example to select a tenant.
            return DatabaseIdentity.Unknown;
        }
    }

    /// <summary>Determines whether application code can create the context without options. Protected constructors are for subclasses and mocks.</summary>
    public static bool HasConstructorWithoutOptions(Type contextType) =>
        contextType.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(constructor => constructor.IsPublic || constructor.IsAssembly)
            .Any(constructor => !HasOptionsParameter(constructor));

    private static bool HasOptionsParameter(ConstructorInfo constructor) =>
        constructor.GetParameters().Any(parameter => parameter.ParameterType.IsAssignableTo(typeof(DbContextOptions)));

    private static Type? FindContextType(ServiceDescriptor service)
    {
        var type = service.ServiceType;
        if (type.IsConstructedGenericType && type.GetGenericTypeDefinition() == typeof(DbContextOptions<>))
            return type.GenericTypeArguments[0];

        var implementation = service.IsKeyedService ? service.KeyedImplementationType : service.ImplementationType;
        implementation ??= type;
        return implementation.IsAssignableTo(typeof(DbContext)) && !implementation.ContainsGenericParameters ? implementation : null;
    }
}
