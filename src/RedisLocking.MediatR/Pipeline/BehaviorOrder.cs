using MediatR.Pipeline;

namespace RedisLocking.Pipeline;

/// <summary>Inspects the order in which a container returns behaviors, which can differ from their order in the service collection.</summary>
internal static class BehaviorOrder
{
    private static readonly Type[] Outermost = [typeof(OutermostBehavior<,>), typeof(OutermostStreamBehavior<,>)];
    private static readonly Type[] Locking = [typeof(LockingBehavior<,>), typeof(LockingStreamBehavior<,>)];

    // Exception handlers always run outside the lock, so they aren't reported.
    private static readonly Type[] ExceptionProcessors = [typeof(RequestExceptionProcessorBehavior<,>), typeof(RequestExceptionActionProcessorBehavior<,>)];

    /// <summary>Returns the names of the behaviors that precede the library's outermost behavior, and therefore run outside the lock.</summary>
    /// <remarks>The result is empty if a decorator hides the outermost behavior, or if the application has put a locking behavior before it.</remarks>
    public static List<string> FindPrecedingBehaviors(IEnumerable<object> behaviors)
    {
        var preceding = new List<string>();
        foreach (var type in behaviors.Select(GetTypeDefinition))
        {
            if (Outermost.Contains(type))
                return preceding;
            if (Locking.Contains(type))
                break;
            if (!ExceptionProcessors.Contains(type))
                preceding.Add(type.Name.Split('`')[0]); // Removes the generic arity, as in "LoggingBehavior`2".
        }

        return [];
    }

    private static Type GetTypeDefinition(object behavior)
    {
        var type = behavior.GetType();
        return type.IsGenericType ? type.GetGenericTypeDefinition() : type;
    }
}
