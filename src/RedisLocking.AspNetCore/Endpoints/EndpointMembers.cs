using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.SignalR;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Finds the classes and methods whose attributes apply to an endpoint.</summary>
internal static class EndpointMembers
{
    /// <summary>Gets the members whose attributes ASP.NET Core adds to the metadata, such as a controller and its action.</summary>
    public static IEnumerable<MemberInfo> FromMetadata(IReadOnlyList<object> metadata) => metadata.SelectMany(GetMembers).Distinct();

    /// <summary>Gets the member, followed by its base classes or the methods that it overrides, nearest first.</summary>
    public static IEnumerable<MemberInfo> WithBaseMembers(MemberInfo member) => member switch
    {
        Type type => WithBaseTypes(type),
        MethodInfo { IsVirtual: true } method => WithBaseTypes(method.DeclaringType).SelectMany(type => FindOverrides(type, method.GetBaseDefinition())),
        _ => [member],
    };

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "If a base method was trimmed, only the startup check of its attribute is skipped.")]
    private static IEnumerable<MethodInfo> FindOverrides(Type type, MethodInfo definition) =>
        type.GetMethods(BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(method => method.GetBaseDefinition().HasSameMetadataDefinitionAs(definition));

    private static IEnumerable<Type> WithBaseTypes(Type? derived)
    {
        for (var type = derived; type is not null; type = type.BaseType)
            yield return type;
    }

    private static MemberInfo[] GetMembers(object metadata) => metadata switch
    {
        ControllerActionDescriptor action => [action.ControllerTypeInfo, action.MethodInfo],
        CompiledPageActionDescriptor page => [page.HandlerTypeInfo],
        HubMetadata hub => [hub.HubType],
        MethodInfo handler => [handler],
        _ when BlazorPages.IsMetadata(metadata) => [BlazorPages.GetComponent(metadata)],
        _ when GrpcMethods.IsMetadata(metadata) => GrpcMethods.GetMembers(metadata),
        _ => [],
    };
}
