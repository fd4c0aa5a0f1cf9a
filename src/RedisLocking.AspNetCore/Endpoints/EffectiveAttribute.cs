using System.Reflection;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.SignalR;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Decides between an attribute and the one that switches it off. The last in the metadata wins, unless it is only inherited.</summary>
internal static class EffectiveAttribute<TOn, TOff>
    where TOn : Attribute
    where TOff : Attribute, new()
{
    /// <summary>What a convention adds to switch the attribute off. It is never taken for the attribute of a class.</summary>
    public static readonly TOff OffByConvention = new();

    /// <summary>The attribute that applies. Null if there is none, or if it is switched off.</summary>
    public static TOn? Of(IReadOnlyList<object> metadata) =>
        metadata.OfType<TOn>().LastOrDefault() is var last && last is not null && metadata.OfType<TOff>().Any() ? FindWinner(metadata) as TOn : last;

    // ASP.NET Core lists the inherited attributes of a member after its own, so a base class would overrule the class that derives from it.
    private static object FindWinner(IReadOnlyList<object> metadata)
    {
        var settings = SettingsIn(metadata);
        foreach (var member in metadata.SelectMany(MembersOf).Distinct())
        {
            if (SettingsIn(member.GetCustomAttributes(inherit: true)) is [var nearer, var inherited]
                && SettingsIn(member.GetCustomAttributes(inherit: false)).Count < 2)
            {
                RemoveInherited(settings, nearer.GetType(), inherited.GetType());
            }
        }

        return settings[^1];
    }

    // Reflection makes new objects each time, so the pair is recognized by its types.
    private static void RemoveInherited(List<object> settings, Type nearer, Type inherited)
    {
        for (var index = 1; index < settings.Count; index++)
        {
            if (settings[index - 1].GetType() != nearer || settings[index].GetType() != inherited || IsConvention(index - 1) || IsConvention(index))
                continue;
            settings.RemoveAt(index);
            return;
        }

        bool IsConvention(int index) => ReferenceEquals(settings[index], OffByConvention);
    }

    private static List<object> SettingsIn(IEnumerable<object> metadata) => [.. metadata.Where(static one => one is TOn or TOff)];

    private static MemberInfo[] MembersOf(object metadata) => metadata switch
    {
        ControllerActionDescriptor action => [action.ControllerTypeInfo, action.MethodInfo],
        CompiledPageActionDescriptor page => [page.HandlerTypeInfo],
        ComponentTypeMetadata component => [component.Type],
        HubMetadata hub => [hub.HubType],
        MethodInfo handler => [handler],
        _ when GrpcMethods.IsMetadata(metadata) => GrpcMethods.MembersOf(metadata),
        _ => [],
    };
}
