using System.Data;
using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Provides an extension method that examines the parameters of a command.</summary>
internal static class CommandParameters
{
    /// <summary>Returns whether the command has an output parameter, which Npgsql rejects if another statement is added to the command.</summary>
    public static bool HasOutputParameter(this DbCommand command) =>
        command.Parameters.Cast<DbParameter>().Any(static parameter => parameter.Direction is not ParameterDirection.Input);
}
