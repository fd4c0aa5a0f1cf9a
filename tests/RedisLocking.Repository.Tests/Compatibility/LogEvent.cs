using System.Reflection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.Repository.Tests.Compatibility;

/// <summary>Represents a <c>[LoggerMessage]</c> method of the product.</summary>
internal sealed record LogEvent(string Assembly, int Id, string Name, LogLevel Level, string Message)
{
    private const BindingFlags AllDeclared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance | BindingFlags.DeclaredOnly;

    public static IReadOnlyList<LogEvent> All { get; } =
    [
        .. from assembly in ProductMetadata.Assemblies
           from type in assembly.GetTypes()
           from method in type.GetMethods(AllDeclared)
           let attribute = method.GetCustomAttribute<LoggerMessageAttribute>()
           where attribute is not null
           select new LogEvent(assembly.GetName().Name!, attribute.EventId, attribute.EventName ?? method.Name, attribute.Level, attribute.Message),
    ];
}
